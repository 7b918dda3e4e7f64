package io.tollgate.kafka.config;

import java.util.Set;

/** The mode of a guarded broker, which an operator can change while the broker runs. */
public final class CurrentMode {
    private volatile Mode mode;
    private volatile Set<Capability> allowed;
    private volatile boolean hasEnforced;

    public CurrentMode(Mode mode) {
        set(mode);
    }

    public void set(Mode mode) {
        hasEnforced |= mode == Mode.ENFORCE;
        this.allowed = Capability.of(mode);
        this.mode = mode;
    }

    public Mode get() {
        return mode;
    }

    public boolean allows(Capability capability) {
        return allowed.contains(capability);
    }

    /** Whether a client may still come back with something that was refused. */
    public boolean hasEnforced() {
        return hasEnforced;
    }
}
