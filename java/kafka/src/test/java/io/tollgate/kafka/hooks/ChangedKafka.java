package io.tollgate.kafka.hooks;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.IllegalClassFormatException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import net.bytebuddy.jar.asm.ClassReader;
import net.bytebuddy.jar.asm.ClassVisitor;
import net.bytebuddy.jar.asm.ClassWriter;
import net.bytebuddy.jar.asm.MethodVisitor;
import net.bytebuddy.jar.asm.Opcodes;

/**
 * A copy of Kafka in which one method is changed, as in a later version or a fork. It has its own
 * copy of the agent, too, so it stands for a new JVM.
 */
final class ChangedKafka extends ClassLoader {
    private static final String[] COPIED = {"io.tollgate.kafka.", "org.apache.kafka.", "kafka."};

    private final String changedFile;
    private final byte[] changedCode;
    private final ClassFileTransformer agent;

    /** @param edit gets each method of that name. If it returns null, the method goes */
    ChangedKafka(String owner, String method, UnaryOperator<MethodVisitor> edit) throws Exception {
        super(ChangedKafka.class.getClassLoader());
        byte[] stock = codeOf(owner);
        changedFile = fileOf(owner);
        changedCode = edit(stock, method, edit);
        if (Arrays.equals(changedCode, edit(stock, method, code -> new MethodVisitor(Opcodes.ASM9, code) {}))) {
            throw new IllegalArgumentException("the edit does not change " + owner + "." + method);
        }
        agent = (ClassFileTransformer)
                loadClass(Runtimes.class.getName()).getMethod("install").invoke(null);
    }

    private static byte[] edit(byte[] stock, String method, UnaryOperator<MethodVisitor> edit) {
        ClassWriter out = new ClassWriter(ClassWriter.COMPUTE_MAXS);
        ClassVisitor editor = new ClassVisitor(Opcodes.ASM9, out) {
            @Override
            public MethodVisitor visitMethod(int access, String name, String type, String signature, String[] thrown) {
                if (!name.equals(method)) {
                    return super.visitMethod(access, name, type, signature, thrown);
                }
                return edit.apply(null) == null
                        ? null
                        : edit.apply(super.visitMethod(access, name, type, signature, thrown));
            }
        };
        new ClassReader(stock).accept(editor, 0);
        return out.toByteArray();
    }

    static UnaryOperator<MethodVisitor> removed() {
        return code -> null;
    }

    /** Changes the first use of a number from 0 to 5. */
    static UnaryOperator<MethodVisitor> constant(int from, int to) {
        return code -> new MethodVisitor(Opcodes.ASM9, code) {
            private boolean isDone;

            @Override
            public void visitInsn(int opcode) {
                if (opcode == Opcodes.ICONST_0 + from && !isDone) {
                    isDone = true;
                    super.visitLdcInsn(to);
                } else {
                    super.visitInsn(opcode);
                }
            }
        };
    }

    /** The method calls another one of the same class and type. */
    static UnaryOperator<MethodVisitor> call(String from, String to) {
        return code -> new MethodVisitor(Opcodes.ASM9, code) {
            @Override
            public void visitMethodInsn(int opcode, String owner, String name, String type, boolean isInterface) {
                super.visitMethodInsn(opcode, owner, name.equals(from) ? to : name, type, isInterface);
            }
        };
    }

    static UnaryOperator<MethodVisitor> pause(long ms) {
        return code -> new MethodVisitor(Opcodes.ASM9, code) {
            @Override
            public void visitCode() {
                super.visitCode();
                super.visitLdcInsn(ms);
                super.visitMethodInsn(Opcodes.INVOKESTATIC, "java/lang/Thread", "sleep", "(J)V", false);
            }
        };
    }

    /** Calls a static method of the copy of a test class. */
    void run(Class<?> type, String name, Path folder) throws ReflectiveOperationException {
        Method method = loadClass(type.getName()).getDeclaredMethod(name, Path.class);
        method.setAccessible(true);
        method.invoke(null, folder);
    }

    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (Stream.of(COPIED).noneMatch(name::startsWith)) {
            return super.loadClass(name, resolve);
        }
        Class<?> loaded = findLoadedClass(name);
        return loaded != null ? loaded : findClass(name);
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        byte[] code = codeOf(name);
        try {
            byte[] hooked = name.startsWith("io.") || agent == null
                    ? null
                    : agent.transform(this, name.replace('.', '/'), null, null, code);
            code = hooked == null ? code : hooked;
        } catch (IllegalClassFormatException e) {
            throw new IllegalStateException(e);
        }
        return defineClass(name, code, 0, code.length);
    }

    private byte[] codeOf(String name) throws ClassNotFoundException {
        try (InputStream in = getResourceAsStream(fileOf(name))) {
            if (in == null) {
                throw new ClassNotFoundException(name);
            }
            return in.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public InputStream getResourceAsStream(String name) {
        return name.equals(changedFile) ? new ByteArrayInputStream(changedCode) : super.getResourceAsStream(name);
    }

    private static String fileOf(String name) {
        return name.replace('.', '/') + ".class";
    }
}
