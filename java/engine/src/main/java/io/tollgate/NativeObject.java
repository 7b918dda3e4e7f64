package io.tollgate;

/**
 * Owns an object of the native library, and frees its memory. Not API.
 *
 * <p>Pass the result of {@link #openHandle} only to a native <em>instance</em> method of this
 * object. src/jni/handles.rs says why that keeps the address valid. Only {@link #close} writes to
 * shared memory.
 *
 * <p>No field holds the address, because serializers copy fields: see {@link NativeHandles}.
 */
abstract class NativeObject implements AutoCloseable {
    /** This object's index in {@link NativeHandles}. */
    private final int slot;

    private volatile boolean closed;

    NativeObject(long handle) {
        if (handle == 0) {
            // The library could not throw its own exception, perhaps because the heap is full.
            throw new TollgateNativeException("the native library could not create the object");
        }
        try {
            NativeHandles.freeUnreachable();
            slot = NativeHandles.add(this, handle);
        } catch (Throwable failure) {
            NativeHandles.free(handle);
            throw failure;
        }
    }

    /** Later calls throw {@link IllegalStateException}. Closing twice does nothing. */
    @Override
    public void close() {
        closed = true;
        long handle = NativeHandles.find(slot, this);
        // A copy must not close the original.
        if (handle != NativeHandles.NONE) {
            release(handle);
        }
    }

    /** Frees a large object's memory once no call is under way. The handle stays valid. */
    void release(long handle) {}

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
