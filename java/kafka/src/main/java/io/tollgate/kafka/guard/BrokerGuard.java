package io.tollgate.kafka.guard;

import io.tollgate.kafka.config.Settings;

/** What guards one broker until it stops. Only a {@link Guard} sees its requests. */
public sealed interface BrokerGuard extends AutoCloseable permits Guard, PackingGuard {
    /** Applies the settings that can change while the broker runs. */
    void change(Settings settings);

    @Override
    void close();
}
