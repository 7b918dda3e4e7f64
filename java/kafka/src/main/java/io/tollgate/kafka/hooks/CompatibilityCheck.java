package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.Generation;
import io.tollgate.kafka.compat.NeedsPrivateField;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import net.bytebuddy.description.field.FieldDescription;
import net.bytebuddy.description.method.MethodDescription;
import net.bytebuddy.description.type.TypeDefinition;
import net.bytebuddy.description.type.TypeDescription;
import net.bytebuddy.dynamic.ClassFileLocator;
import net.bytebuddy.jar.asm.AnnotationVisitor;
import net.bytebuddy.jar.asm.ClassReader;
import net.bytebuddy.jar.asm.ClassVisitor;
import net.bytebuddy.jar.asm.Handle;
import net.bytebuddy.jar.asm.MethodVisitor;
import net.bytebuddy.jar.asm.Opcodes;
import net.bytebuddy.jar.asm.Type;
import net.bytebuddy.pool.TypePool;

/**
 * Checks that a broker has every Kafka and Scala class, method and field that the agent uses. It
 * reads class files, before any of these classes is loaded or changed.
 *
 * <p>What the agent uses is read from the agent's own byte code, so this check cannot be forgotten
 * when that code changes.
 */
final class CompatibilityCheck {
    static final String KAFKA_APIS = "kafka.server.KafkaApis";
    static final String HANDLE_PRODUCE = "handleProduceRequest";
    /** The package of the calls that differ between Kafka versions. */
    private static final String COMPAT = NeedsPrivateField.class.getPackageName() + ".";

    /**
     * A class (with neither name nor descriptor), a method or a field.
     *
     * @param owner the class, with dots
     * @param descriptor as in class files
     * @param isPublic whether it must be public; a member read by reflection need not be
     */
    record Member(String owner, String name, String descriptor, boolean isPublic) {
        @Override
        public String toString() {
            return name == null ? owner : owner + "." + name + (descriptor.startsWith("(") ? "" : " ") + descriptor;
        }
    }

    private CompatibilityCheck() {}

    /** The newest generation that the broker has everything for. */
    static Generation generationOf(TypePool broker) throws Unsupported {
        Generation nearest = null;
        List<String> missing = null;
        for (Generation generation : Generation.ALL) {
            List<String> missingHere = missing(generation, broker);
            if (missingHere.isEmpty()) {
                return generation;
            }
            if (missing == null || missingHere.size() < missing.size()) {
                nearest = generation;
                missing = missingHere;
            }
        }
        throw new Unsupported("compared with " + nearest.name() + " it lacks " + missing.get(0)
                + (missing.size() > 1 ? " and " + (missing.size() - 1) + " more" : ""));
    }

    /**
     * @param broker the broker's class files
     * @return what the generation needs and the broker lacks, the hooked methods first
     */
    static List<String> missing(Generation generation, TypePool broker) {
        TypePool.Resolution apis = broker.describe(KAFKA_APIS);
        if (!apis.isResolved()) {
            return List.of(KAFKA_APIS);
        }
        List<String> missing = new ArrayList<>();
        missing.addAll(notDeclared(apis.resolve(), HANDLE_PRODUCE, handlerDescriptor(generation), false));
        missing.addAll(notDeclared(apis.resolve(), "close", "()V", false));
        missing.addAll(missing(generation.code(), Generation.DELAY_METHODS, broker));
        return missing;
    }

    static String handlerDescriptor(Generation generation) {
        return "(" + descriptor(generation.request()) + descriptor(generation.requestLocal()) + ")V";
    }

    /** Names the method unless the class itself has its code, as it must for a hook. */
    static List<String> notDeclared(TypeDescription owner, String name, String descriptor, boolean isStatic) {
        boolean isDeclared = owner.getDeclaredMethods().stream()
                .anyMatch(method -> method.getName().equals(name)
                        && method.getDescriptor().equals(descriptor)
                        && method.isStatic() == isStatic
                        && !method.isAbstract());
        return isDeclared ? List.of() : List.of(owner.getName() + "." + name + descriptor);
    }

    /** What the given classes of the agent use and the broker lacks. */
    static List<String> missing(List<Class<?>> agentClasses, TypePool broker) {
        return missing(agentClasses, Set.of(), broker);
    }

    private static List<String> missing(List<Class<?>> agentClasses, Set<String> skippedMethods, TypePool broker) {
        Set<Member> used = new LinkedHashSet<>();
        agentClasses.forEach(one -> used.addAll(usedBy(one.getName(), skippedMethods)));
        return used.stream()
                .filter(member -> !has(broker, member))
                .map(Member::toString)
                .toList();
    }

    /**
     * What a class of the agent uses, together with its nested classes and the compat classes it
     * names.
     */
    static Set<Member> usedBy(String agentClass) {
        return usedBy(agentClass, Set.of());
    }

    private static Set<Member> usedBy(String agentClass, Set<String> skippedMethods) {
        Set<Member> used = new LinkedHashSet<>();
        Set<String> seen = new LinkedHashSet<>(List.of(agentClass));
        List<String> next = List.of(agentClass);
        while (!next.isEmpty()) {
            Set<String> named = new LinkedHashSet<>();
            next.forEach(name -> new ClassReader(codeOf(name))
                    .accept(
                            new Collector(agentClass, skippedMethods, used, named),
                            ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES));
            next = named.stream().filter(seen::add).toList();
        }
        return used;
    }

    private static byte[] codeOf(String agentClass) {
        try {
            return ClassFileLocator.ForClassLoader.of(CompatibilityCheck.class.getClassLoader())
                    .locate(agentClass)
                    .resolve();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean has(TypePool broker, Member member) {
        TypePool.Resolution owner = broker.describe(member.owner());
        if (!owner.isResolved()) {
            return false;
        }
        return member.name() == null || has(owner.resolve(), member);
    }

    private static boolean has(TypeDefinition type, Member member) {
        if (member.descriptor().startsWith("(")) {
            for (MethodDescription method : type.getDeclaredMethods()) {
                if (method.getInternalName().equals(member.name())
                        && method.getDescriptor().equals(member.descriptor())) {
                    return !member.isPublic() || method.isPublic();
                }
            }
        } else {
            for (FieldDescription field : type.getDeclaredFields()) {
                if (field.getName().equals(member.name())
                        && field.getDescriptor().equals(member.descriptor())) {
                    return !member.isPublic() || field.isPublic();
                }
            }
        }
        TypeDefinition superclass = type.getSuperClass();
        return superclass != null && has(superclass, member)
                || type.getInterfaces().stream().anyMatch(implemented -> has(implemented, member));
    }

    static String descriptor(String className) {
        return "L" + className.replace('.', '/') + ";";
    }

    /** Collects the Kafka and Scala members that one class file of the agent uses. */
    private static final class Collector extends ClassVisitor {
        private static final String NEEDS_PRIVATE_FIELD = Type.getDescriptor(NeedsPrivateField.class);

        private final String top;
        private final Set<String> skippedMethods;
        private final Set<Member> used;
        private final Set<String> agentClasses;

        /**
         * @param top the class whose nested classes are collected from, too
         * @param agentClasses gets the further classes of the agent to collect from
         */
        Collector(String top, Set<String> skippedMethods, Set<Member> used, Set<String> agentClasses) {
            super(Opcodes.ASM9);
            this.top = top;
            this.skippedMethods = skippedMethods;
            this.used = used;
            this.agentClasses = agentClasses;
        }

        @Override
        public void visit(
                int version, int access, String name, String signature, String superclass, String[] interfaces) {
            addType(superclass);
            for (String implemented : interfaces) {
                addType(implemented);
            }
        }

        @Override
        public AnnotationVisitor visitAnnotation(String annotation, boolean atRunTime) {
            if (!annotation.equals(NEEDS_PRIVATE_FIELD)) {
                return null;
            }
            Map<String, String> values = new HashMap<>();
            return new AnnotationVisitor(Opcodes.ASM9) {
                @Override
                public void visit(String name, Object value) {
                    values.put(name, (String) value);
                }

                @Override
                public void visitEnd() {
                    used.add(new Member(
                            values.get("owner"), values.get("field"), descriptor(values.get("type")), false));
                }
            };
        }

        @Override
        public MethodVisitor visitMethod(
                int access, String name, String descriptor, String signature, String[] thrown) {
            if (skippedMethods.contains(name)) {
                return null;
            }
            return new MethodVisitor(Opcodes.ASM9) {
                @Override
                public void visitTypeInsn(int opcode, String type) {
                    addType(type);
                }

                @Override
                public void visitFieldInsn(int opcode, String owner, String field, String fieldDescriptor) {
                    addMember(owner, field, fieldDescriptor);
                }

                @Override
                public void visitMethodInsn(
                        int opcode, String owner, String method, String methodDescriptor, boolean isInterface) {
                    addMember(owner, method, methodDescriptor);
                }

                @Override
                public void visitInvokeDynamicInsn(
                        String call, String callDescriptor, Handle bootstrap, Object... arguments) {
                    for (Object argument : arguments) {
                        if (argument instanceof Handle handle) {
                            addMember(handle.getOwner(), handle.getName(), handle.getDesc());
                        }
                    }
                }

                @Override
                public void visitLdcInsn(Object value) {
                    if (value instanceof Type type && type.getSort() == Type.OBJECT) {
                        addType(type.getInternalName());
                    }
                }
            };
        }

        private void addType(String internalName) {
            String name = internalName.replace('/', '.');
            if (name.startsWith(top) || name.startsWith(COMPAT)) {
                agentClasses.add(name);
            } else if (isForeign(name)) {
                used.add(new Member(name, null, null, true));
            }
        }

        private void addMember(String owner, String name, String descriptor) {
            addType(owner);
            String dotted = owner.replace('/', '.');
            if (isForeign(dotted)) {
                used.add(new Member(dotted, name, descriptor, true));
            }
        }

        private static boolean isForeign(String name) {
            return name.startsWith("kafka.") || name.startsWith("org.apache.kafka.") || name.startsWith("scala.");
        }
    }
}
