package io.tollgate.kafka.report;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Lets many producers refer to their clients, without the memory for a name each.
 *
 * <p>Bounded: the {@value #CLIENTS} clients that were used last, with less than 1 kB each. Each
 * call takes one lock.
 */
public final class RecentClients {
    public static final int CLIENTS = 4_096;

    /** All producers of a client share one. */
    public static final class Handle {
        private Member client;

        private Handle(Member client) {
            this.client = client;
        }
    }

    /** The latest use last. */
    private final Map<Member, Handle> handles = new LinkedHashMap<>(16, 0.75f, true);

    public synchronized Handle handleOf(Member client) {
        Handle handle = handles.computeIfAbsent(client, Handle::new);
        if (handles.size() > CLIENTS) {
            Handle oldest = handles.values().iterator().next();
            handles.remove(oldest.client);
            oldest.client = null;
        }
        return handle;
    }

    /** @return null if the client has been dropped */
    public synchronized Member use(Handle handle) {
        return handle.client == null ? null : handles.get(handle.client).client;
    }
}
