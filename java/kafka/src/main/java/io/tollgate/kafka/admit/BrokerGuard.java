package io.tollgate.kafka.admit;

import io.tollgate.kafka.config.Settings;

/**
 * The part of the agent that protects one broker, from the broker's startup until its shutdown. A
 * {@link Guard} checks the broker's requests. A {@link PackingGuard} takes its place if the native
 * library does not load, and checks no requests.
 */
public sealed interface BrokerGuard extends AutoCloseable permits Guard, PackingGuard {
    /** Applies the settings that can change while the broker runs. */
    void change(Settings settings);

    @Override
    void close();
}
