package io.tollgate.kafka.config;

/** The mode of a guarded broker, which an operator can change while the broker runs. */
public final class CurrentMode {
    private volatile Mode mode;
    private volatile boolean hasEnforced;

    public CurrentMode(Mode mode) {
        set(mode);
    }

    public void set(Mode mode) {
        hasEnforced |= mode == Mode.ENFORCE;
        this.mode = mode;
    }

    public Mode get() {
        return mode;
    }

    public boolean enforces() {
        return mode == Mode.ENFORCE;
    }

    /** Whether a client may still come back with something that was refused. */
    public boolean hasEnforced() {
        return hasEnforced;
    }
}
