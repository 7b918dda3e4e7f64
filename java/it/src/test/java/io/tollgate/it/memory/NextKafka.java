package io.tollgate.it.memory;

import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BuildTree;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;
import java.util.stream.Stream;
import net.bytebuddy.jar.asm.ClassReader;
import net.bytebuddy.jar.asm.ClassVisitor;
import net.bytebuddy.jar.asm.ClassWriter;
import net.bytebuddy.jar.asm.Opcodes;
import net.bytebuddy.jar.asm.commons.ClassRemapper;
import net.bytebuddy.jar.asm.commons.SimpleRemapper;

/** An installation of the newest Kafka in which a test changes classes, as a later version may. */
record NextKafka(Path home) {
    static NextKafka in(Path home) throws IOException {
        Path libs = Files.createDirectories(home.resolve("libs"));
        for (Path jar : BuildTree.brokerJars(BrokerBuilder.NEWEST)) {
            Files.createSymbolicLink(libs.resolve(jar.getFileName()), jar);
        }
        return new NextKafka(home);
    }

    /** Lets a broker run on this Kafka from its next start on. */
    void install(BrokerBuilder broker) {
        broker.jvmArgument("-cp").jvmArgument(home.resolve("libs/*").toString());
    }

    /** Lets a broker return to the unchanged Kafka. */
    static void uninstall(BrokerBuilder broker) {
        broker.jvmArgument("-cp").jvmArgument(BuildTree.brokerClassPath(BrokerBuilder.NEWEST));
    }

    /** @param jar the beginning of the name of the jar that has the class */
    NextKafka withField(String jar, String owner, String field, String descriptor) throws IOException {
        return change(jar, owner, out -> new ClassVisitor(Opcodes.ASM9, out) {
            @Override
            public void visitEnd() {
                super.visitField(Opcodes.ACC_PRIVATE, field, descriptor, null, null);
                super.visitEnd();
            }
        });
    }

    /** Renames a private field as Scala does when an inner class begins to use it. */
    NextKafka withRenamedField(String jar, String owner, String field) throws IOException {
        String renamed = owner.replace('/', '$') + "$$" + field;
        return change(
                jar,
                owner,
                out -> new ClassRemapper(out, new SimpleRemapper(Opcodes.ASM9, owner + "." + field, renamed)));
    }

    private NextKafka change(String beginning, String owner, Function<ClassVisitor, ClassVisitor> edit)
            throws IOException {
        Path jar;
        try (Stream<Path> jars = Files.list(home.resolve("libs"))) {
            jar = jars.filter(one -> one.getFileName().toString().matches(beginning + "-\\d.*"))
                    .findFirst()
                    .orElseThrow();
        }
        byte[] whole = Files.readAllBytes(jar);
        Files.delete(jar);
        try (FileSystem files = FileSystems.newFileSystem(Files.write(jar, whole))) {
            Path file = files.getPath(owner + ".class");
            ClassWriter out = new ClassWriter(0);
            new ClassReader(Files.readAllBytes(file)).accept(edit.apply(out), 0);
            Files.write(file, out.toByteArray());
        }
        return this;
    }
}
