package io.tollgate.kafka.lives;

import java.io.IOException;
import java.io.InputStream;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.IllegalClassFormatException;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.Set;
import net.bytebuddy.jar.asm.ClassReader;
import net.bytebuddy.jar.asm.ClassVisitor;
import net.bytebuddy.jar.asm.ClassWriter;
import net.bytebuddy.jar.asm.MethodVisitor;
import net.bytebuddy.jar.asm.Opcodes;
import net.bytebuddy.jar.asm.Type;

/**
 * Loads one copy of Kafka, with the agent's hooks or without. Its files go through {@link Disk}.
 */
final class KafkaLoader extends URLClassLoader {
    private static final String SHARED = KafkaLoader.class.getPackageName();
    private static final String DISK = Type.getInternalName(Disk.class);
    private static final Set<String> DISK_CALLS = Set.of(
            "java/nio/channels/FileChannel.open(Ljava/nio/file/Path;[Ljava/nio/file/OpenOption;)",
            "java/nio/file/Files.move(Ljava/nio/file/Path;Ljava/nio/file/Path;[Ljava/nio/file/CopyOption;)",
            "java/nio/file/Files.createLink(Ljava/nio/file/Path;Ljava/nio/file/Path;)",
            "java/nio/file/Files.readAllBytes(Ljava/nio/file/Path;)",
            "java/nio/file/Files.delete(Ljava/nio/file/Path;)",
            "java/nio/file/Files.deleteIfExists(Ljava/nio/file/Path;)");

    private ClassFileTransformer hooks;

    KafkaLoader(URL[] classPath, boolean hasAgent) throws ReflectiveOperationException {
        super(classPath, ClassLoader.getPlatformClassLoader());
        if (hasAgent) {
            hooks = (ClassFileTransformer) loadClass("io.tollgate.kafka.hooks.Runtimes")
                    .getMethod("install")
                    .invoke(null);
        }
    }

    /** @param name of a class in the package inside */
    <T> T make(String name, Class<T> type) throws ReflectiveOperationException {
        return type.cast(loadClass(SHARED + ".inside." + name).getConstructor().newInstance());
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        if (name.startsWith(SHARED) && !name.startsWith(SHARED + ".inside.")) {
            return Class.forName(name, false, KafkaLoader.class.getClassLoader());
        }
        if (!name.contains("kafka.") || name.contains(".shaded.")) {
            return super.findClass(name);
        }
        String path = name.replace('.', '/');
        try (InputStream file = getResourceAsStream(path + ".class")) {
            if (file == null) {
                throw new ClassNotFoundException(name);
            }
            byte[] code = file.readAllBytes();
            byte[] hooked = hooks == null ? null : hooks.transform(this, path, null, null, code);
            code = redirect(hooked != null ? hooked : code);
            return defineClass(name, code, 0, code.length);
        } catch (IOException | IllegalClassFormatException e) {
            throw new ClassNotFoundException(name, e);
        }
    }

    private static byte[] redirect(byte[] code) {
        ClassWriter writer = new ClassWriter(0);
        ClassReader reader = new ClassReader(code);
        reader.accept(new Redirection(writer, reader.getClassName()), 0);
        return writer.toByteArray();
    }

    private static final class Redirection extends ClassVisitor {
        private final String inClass;

        Redirection(ClassVisitor next, String inClass) {
            super(Opcodes.ASM9, next);
            this.inClass = inClass;
        }

        @Override
        public MethodVisitor visitMethod(
                int access, String name, String descriptor, String signature, String[] thrown) {
            MethodVisitor next = super.visitMethod(access, name, descriptor, signature, thrown);
            return new MethodVisitor(Opcodes.ASM9, StoreRedirection.of(inClass, next)) {
                @Override
                public void visitMethodInsn(int opcode, String owner, String method, String type, boolean isInterface) {
                    boolean isOfDisk =
                            DISK_CALLS.contains(owner + "." + method + type.substring(0, type.indexOf(')') + 1));
                    boolean isLoad = name.equals("loadFromSnapshot") && method.equals("readSnapshot");
                    if (isLoad) {
                        super.visitInsn(Opcodes.DUP);
                        super.visitMethodInsn(Opcodes.INVOKESTATIC, DISK, "willLoad", "(Ljava/io/File;)V", false);
                    }
                    super.visitMethodInsn(opcode, isOfDisk ? DISK : owner, method, type, isInterface);
                    if (isLoad) {
                        super.visitMethodInsn(Opcodes.INVOKESTATIC, DISK, "hasLoaded", "()V", false);
                    }
                }

                @Override
                public void visitMaxs(int stack, int locals) {
                    super.visitMaxs(stack + 1, locals);
                }
            };
        }
    }
}
