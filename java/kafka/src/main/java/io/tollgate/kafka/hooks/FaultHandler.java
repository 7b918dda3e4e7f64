package io.tollgate.kafka.hooks;

import net.bytebuddy.asm.Advice;
import net.bytebuddy.implementation.Implementation;
import net.bytebuddy.implementation.bytecode.StackManipulation;
import net.bytebuddy.jar.asm.Label;
import net.bytebuddy.jar.asm.MethodVisitor;
import net.bytebuddy.jar.asm.Opcodes;
import net.bytebuddy.jar.asm.Type;

/**
 * Generates the bytecode that counts a suppressed exception of an advice as an internal error:
 *
 * <pre>try { HeapCallbacks.failed(cause); } catch (Throwable ignored) {}</pre>
 *
 * <p>The call has its own catch block, because the call fails if the heap is full or if Kafka's
 * class loader does not see the agent.
 */
final class FaultHandler extends StackManipulation.AbstractBase {
    static final Advice.ExceptionHandler INSTANCE = new Advice.ExceptionHandler.Simple(new FaultHandler());

    private static final String THROWABLE = Type.getInternalName(Throwable.class);
    private static final String CALLBACKS = Type.getInternalName(HeapCallbacks.class);

    private FaultHandler() {}

    /**
     * Returns the advice that the given class defines. Each exception that the advice suppresses
     * counts as an internal error.
     */
    static Advice around(Class<?> advice) {
        return Advice.to(advice).withExceptionHandler(INSTANCE);
    }

    @Override
    public Size apply(MethodVisitor code, Implementation.Context context) {
        Label call = new Label();
        Label ignore = new Label();
        Label done = new Label();
        code.visitTryCatchBlock(call, ignore, ignore, THROWABLE);
        code.visitLabel(call);
        code.visitMethodInsn(Opcodes.INVOKESTATIC, CALLBACKS, "failed", "(L" + THROWABLE + ";)V", false);
        code.visitJumpInsn(Opcodes.GOTO, done);

        code.visitLabel(ignore);
        code.visitFrame(Opcodes.F_SAME1, 0, null, 1, new Object[] {THROWABLE});
        code.visitInsn(Opcodes.POP);

        code.visitLabel(done);
        code.visitFrame(Opcodes.F_SAME, 0, null, 0, null);
        // ByteBuddy may write a frame next, and two frames must not share an instruction.
        code.visitInsn(Opcodes.NOP);
        return new Size(-1, 0);
    }
}
