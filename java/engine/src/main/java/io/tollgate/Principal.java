package io.tollgate;

/**
 * An owner of keys and limits, such as a Kafka user. {@link Tollgate#intern} returns it.
 *
 * <p>Keep it for as long as you like, and share it between threads. If the engine has dropped the
 * idle principal, its next key brings it back. In another engine, such as a restored one, it stands
 * for the same name. It holds no native memory. Two principals are equal if their names are.
 */
public final class Principal {
    /** A handle that no engine knows. */
    private static final long NO_HANDLE = 0;

    private static final Object THIS_PROCESS = new Object();

    // src/jni/principal.rs reads the name and writes the handle, and finds both by their names.
    private final String name;

    /** The number under which the native library has last found the name. */
    private volatile long handle;

    /**
     * The process in which the handle is unique. A serializer's copy has another object here,
     * because its handle may stand for another principal.
     */
    private final Object origin = THIS_PROCESS;

    Principal(String name, long handle) {
        this.name = name;
        this.handle = handle;
    }

    /** Returns the principal's name. */
    public String name() {
        return name;
    }

    long handle() {
        return origin == THIS_PROCESS ? handle : NO_HANDLE;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Principal principal && name.equals(principal.name);
    }

    @Override
    public int hashCode() {
        return name.hashCode();
    }

    @Override
    public String toString() {
        return name;
    }
}
