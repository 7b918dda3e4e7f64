package io.tollgate.kafka.hooks;

import static net.bytebuddy.matcher.ElementMatchers.fieldType;
import static net.bytebuddy.matcher.ElementMatchers.hasDescriptor;
import static net.bytebuddy.matcher.ElementMatchers.isConstructor;
import static net.bytebuddy.matcher.ElementMatchers.named;
import static net.bytebuddy.matcher.ElementMatchers.none;
import static net.bytebuddy.matcher.ElementMatchers.takesArgument;
import static net.bytebuddy.matcher.ElementMatchers.takesNoArguments;

import io.tollgate.kafka.broker.Generation;
import io.tollgate.kafka.broker.ScalaNames;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.asm.AsmVisitorWrapper;
import net.bytebuddy.description.method.MethodDescription;
import net.bytebuddy.description.type.TypeDescription;
import net.bytebuddy.dynamic.ClassFileLocator;
import net.bytebuddy.dynamic.scaffold.MethodGraph;
import net.bytebuddy.dynamic.scaffold.TypeValidation;
import net.bytebuddy.implementation.Implementation;
import net.bytebuddy.jar.asm.ClassReader;
import net.bytebuddy.jar.asm.ClassVisitor;
import net.bytebuddy.jar.asm.MethodVisitor;
import net.bytebuddy.jar.asm.Opcodes;
import net.bytebuddy.matcher.ElementMatcher;
import net.bytebuddy.pool.TypePool;

/**
 * A class of Kafka that the JVM is about to load. It gives a matcher only for a method that it
 * declares, so no advice is dropped without a line in the log.
 */
final class KafkaClassFile {
    /** The prefix of a Scala lambda's name. The name of its method follows. */
    private static final String LAMBDA = "$anonfun$";

    private final ClassFileLocator files;
    private final TypePool types;
    private final TypeDescription type;
    private Generation generation;

    KafkaClassFile(String name, byte[] code, ClassLoader loader) {
        files = new ClassFileLocator.Compound(
                ClassFileLocator.Simple.of(name, code), ClassFileLocator.ForClassLoader.of(loader));
        // Otherwise ByteBuddy reads the file of each type that a method of the class names.
        types = TypePool.Default.WithLazyResolution.of(files);
        type = types.describe(name).resolve();
    }

    private KafkaClassFile(ClassFileLocator files, TypePool types, TypeDescription type) {
        this.files = files;
        this.types = types;
        this.type = type;
    }

    /** Another class of the same Kafka. Does not load it. */
    KafkaClassFile other(String name) throws Unsupported {
        require(kafkaHas(name) ? List.of() : List.of(name));
        return new KafkaClassFile(files, types, types.describe(name).resolve());
    }

    /** The class that a method without parameters returns, whatever its name. Does not load it. */
    KafkaClassFile returnedBy(String getter) throws Unsupported {
        List<? extends MethodDescription> found = methods(named(getter).and(takesNoArguments()));
        require(found.isEmpty() ? List.of(name() + "." + getter + "()") : List.of());
        return other(found.get(0).getReturnType().asErasure().getName());
    }

    String name() {
        return type.getName();
    }

    /** Whether this Kafka has a class of that name. Does not load it. */
    boolean kafkaHas(String name) {
        return types.describe(name).isResolved();
    }

    /** Found only on demand: the quota hooks also work in a Kafka of no known generation. */
    Generation generation() throws Unsupported {
        if (generation == null) {
            generation = CompatibilityCheck.generationOf(types);
        }
        return generation;
    }

    /** A method of KafkaApis that handles a request, and its overloads for the same request. */
    ElementMatcher<MethodDescription> handler(String name) throws Unsupported {
        return method(name, CompatibilityCheck.handlerDescriptor(generation()))
                .or(named(name).and(takesArgument(0, named(generation().request()))));
    }

    /** @param descriptor as in class files */
    ElementMatcher.Junction<MethodDescription> method(String name, String descriptor) throws Unsupported {
        return declared(name, descriptor, false);
    }

    ElementMatcher<MethodDescription> staticMethod(String name, String descriptor) throws Unsupported {
        return declared(name, descriptor, true);
    }

    ElementMatcher<MethodDescription> constructor(String descriptor) throws Unsupported {
        ElementMatcher<MethodDescription> matcher = isConstructor().and(hasDescriptor(descriptor));
        require(methods(matcher).isEmpty() ? List.of(name() + descriptor) : List.of());
        return matcher;
    }

    private ElementMatcher.Junction<MethodDescription> declared(String name, String descriptor, boolean isStatic)
            throws Unsupported {
        require(CompatibilityCheck.notDeclared(type, name, descriptor, isStatic));
        return named(name).and(hasDescriptor(descriptor));
    }

    /** The declared methods that fit, for those whose descriptor differs between versions. */
    List<? extends MethodDescription> methods(ElementMatcher<MethodDescription> matcher) {
        return type.getDeclaredMethods().filter(matcher);
    }

    boolean hasField(String name) {
        return !type.getDeclaredFields().filter(named(name)).isEmpty();
    }

    /** Requires a field that the agent finds by its {@linkplain ScalaNames name in the source}. */
    void sourceField(String name) throws Unsupported {
        boolean isDeclared = fields().stream().map(ScalaNames::inSource).anyMatch(name::equals);
        require(isDeclared ? List.of() : List.of(name() + "." + name));
    }

    /** Requires a field that advice or reflection uses. */
    void field(String name, String typeName) throws Unsupported {
        boolean isDeclared = !type.getDeclaredFields()
                .filter(named(name).and(fieldType(named(typeName))))
                .isEmpty();
        require(isDeclared ? List.of() : List.of(name() + "." + name));
    }

    /** Requires that an object of the class has these fields, and no others. */
    void onlyFields(String... names) throws Unsupported {
        requireFields(Set.copyOf(fields()).equals(Set.of(names)));
    }

    /** The same, but some of them may be missing. */
    void noFieldsBut(String... names) throws Unsupported {
        requireFields(Set.of(names).containsAll(fields()));
    }

    private List<String> fields() {
        return type.getDeclaredFields().stream()
                .filter(field -> !field.isStatic())
                .map(field -> field.getName())
                .toList();
    }

    private void requireFields(boolean areKnown) throws Unsupported {
        if (!areKnown) {
            throw new Unsupported(name() + " has the fields " + fields());
        }
    }

    /**
     * A call in the class's code.
     *
     * @param caller the method that makes it, or that has the Scala lambda which makes it
     * @param owner the called class, with slashes
     */
    record Call(String caller, String owner, String method) {}

    /** Returns all calls in the class's code. */
    List<Call> calls() {
        List<Call> calls = new ArrayList<>();
        ClassVisitor collector = new ClassVisitor(Opcodes.ASM9) {
            @Override
            public MethodVisitor visitMethod(int access, String name, String type, String generic, String[] thrown) {
                String caller = name.startsWith(LAMBDA) ? name.split("\\$")[2] : name;
                return new MethodVisitor(Opcodes.ASM9) {
                    @Override
                    public void visitMethodInsn(int opcode, String owner, String method, String of, boolean isOpen) {
                        calls.add(new Call(caller, owner, method));
                    }
                };
            }
        };
        try {
            new ClassReader(files.locate(name()).resolve()).accept(collector, ClassReader.SKIP_DEBUG);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return calls;
    }

    void requireAllUsedBy(List<Class<?>> agentClasses) throws Unsupported {
        require(CompatibilityCheck.missing(agentClasses, types));
    }

    private static void require(List<String> missing) throws Unsupported {
        if (!missing.isEmpty()) {
            throw new Unsupported(missing.get(0) + " is missing");
        }
    }

    /**
     * A copy with the advice. ByteBuddy is told to leave out everything that advice does not need,
     * such as the class hierarchy and checks of Kafka's own code.
     */
    byte[] with(List<AsmVisitorWrapper> advice) {
        return new ByteBuddy()
                .with(TypeValidation.DISABLED)
                .with(MethodGraph.Compiler.ForDeclaredMethods.INSTANCE)
                .with(Implementation.Context.Disabled.Factory.INSTANCE)
                .ignore(none())
                .decorate(type, files)
                .visit(new AsmVisitorWrapper.Compound(advice))
                .make()
                .getBytes();
    }
}
