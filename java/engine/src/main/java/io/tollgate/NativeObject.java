package io.tollgate;

import java.lang.ref.Reference;
import java.util.function.LongConsumer;

/**
 * Owns an object of the native library, and frees its memory. Not API.
 *
 * <p>The memory is freed only after this Java object is unreachable. So a method gets the object's
 * address from {@link #openHandle}, and calls {@link Reference#reachabilityFence} after the native
 * call. Then no call can use freed memory. Only {@link #close} writes to shared memory.
 *
 * <p>No field holds the address, because serializers copy fields: see {@link NativeHandles}.
 */
abstract class NativeObject implements AutoCloseable {
    /** This object's index in {@link NativeHandles}. */
    private final int slot;

    private volatile boolean closed;

    /** @param free frees the memory behind the handle; must not hold a reference to this object */
    NativeObject(long handle, LongConsumer free) {
        if (handle == 0) {
            // The library could not throw its own exception, perhaps because the heap is full.
            throw new TollgateNativeException("the native library could not create the object");
        }
        try {
            NativeHandles.freeUnreachable();
            slot = NativeHandles.add(this, handle, free);
        } catch (Throwable failure) {
            free.accept(handle);
            throw failure;
        }
    }

    /** Later calls throw {@link IllegalStateException}. Closing twice does nothing. */
    @Override
    public void close() {
        closed = true;
    }

    /**
     * Calls the native method {@code close} with this object's address. Does nothing for a copy,
     * because that must not close the original.
     */
    final void closeNative(LongConsumer close) {
        long handle = NativeHandles.find(slot, this);
        try {
            if (handle != NativeHandles.NONE) {
                close.accept(handle);
            }
        } finally {
            Reference.reachabilityFence(this);
        }
    }

    /**
     * Returns the address of the native object.
     *
     * @throws IllegalStateException if this object is closed, or is a copy
     */
    final long openHandle() {
        ensureOpen();
        long handle = NativeHandles.find(slot, this);
        if (handle == NativeHandles.NONE) {
            throw copied();
        }
        return handle;
    }

    private IllegalStateException copied() {
        return new IllegalStateException("this " + getClass().getSimpleName() + " is a copy that a serializer or"
                + " another library has made, and lacks the native memory of the original. Keep the original in a"
                + " transient field. To store a filter, a limiter or an engine, store the bytes of its snapshot,"
                + " and restore them");
    }

    final void ensureOpen() {
        if (closed) {
            throw new IllegalStateException("this " + getClass().getSimpleName() + " is closed");
        }
    }

    /** For numbers that the library takes as unsigned. */
    static void ensureNotNegative(String name, long value) {
        if (value < 0) {
            throw new IllegalArgumentException(name + " = " + value + ": must be 0 or more");
        }
    }
}
