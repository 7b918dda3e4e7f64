package io.tollgate.kafka.lives;

import net.bytebuddy.jar.asm.MethodVisitor;
import net.bytebuddy.jar.asm.Opcodes;
import net.bytebuddy.jar.asm.Type;

/** Gives a method of the agent's store a {@link WatchedRunFile} and the {@link StoreSizes}. */
final class StoreRedirection extends MethodVisitor {
    private static final String RUNS = "io/tollgate/kafka/store/run/";
    private static final String REAL_FILE = "java/io/RandomAccessFile";
    private static final String WATCHED_FILE = Type.getInternalName(WatchedRunFile.class);
    private static final String SIZES = Type.getInternalName(StoreSizes.class);

    private final String inClass;

    private StoreRedirection(String inClass, MethodVisitor next) {
        super(Opcodes.ASM9, next);
        this.inClass = inClass;
    }

    static MethodVisitor of(String inClass, MethodVisitor next) {
        return inClass.startsWith(RUNS) ? new StoreRedirection(inClass.substring(RUNS.length()), next) : next;
    }

    @Override
    public void visitTypeInsn(int opcode, String type) {
        super.visitTypeInsn(opcode, opcode == Opcodes.NEW && type.equals(REAL_FILE) ? WATCHED_FILE : type);
    }

    @Override
    public void visitMethodInsn(int opcode, String owner, String method, String type, boolean isInterface) {
        boolean opens = owner.equals(REAL_FILE) && method.equals("<init>");
        super.visitMethodInsn(opcode, opens ? WATCHED_FILE : owner, method, type, isInterface);
    }

    @Override
    public void visitLdcInsn(Object value) {
        if (inClass.equals("EntryStore") && value.equals(StoreSizes.REAL_SMALL_RUN_BYTES)) {
            super.visitFieldInsn(Opcodes.GETSTATIC, SIZES, "smallRunBytes", "J");
        } else {
            super.visitLdcInsn(value);
        }
    }

    @Override
    public void visitIntInsn(int opcode, int value) {
        if (inClass.equals("Extent$Builder") && value == StoreSizes.REAL_EXTENT_BYTES) {
            super.visitFieldInsn(Opcodes.GETSTATIC, SIZES, "extentBytes", "I");
        } else {
            super.visitIntInsn(opcode, value);
        }
    }
}
