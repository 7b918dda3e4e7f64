package io.tollgate.kafka.report;

import io.tollgate.kafka.broker.Client;
import java.net.InetAddress;

/**
 * One Kafka client, as a member of its {@link ClientGroup}: the clients that the log treats as one
 * application. Finding the group is slow, so create a {@code Member} before you take a lock. Its
 * strings are truncated, which bounds its memory.
 *
 * @param id the client's {@code client.id}, truncated
 */
public record Member(ClientGroup group, String id, InetAddress address, boolean isTransactional) {
    private record Cached(Client client, Member member) {}

    /**
     * A cache of the latest result of {@link #of}. Finding a client's group takes longer than
     * counting the client, and each request asks for the group twice.
     */
    private static volatile Cached latest;

    public static Member of(Client client) {
        Cached cached = latest;
        if (cached == null || !cached.client.equals(client)) {
            cached = new Cached(
                    client,
                    new Member(
                            ClientGroup.of(client),
                            ClientGroup.idOf(client),
                            client.address(),
                            client.isTransactional()));
            latest = cached;
        }
        return cached.member;
    }

    /** Returns what all clients of a group at one address have in common. */
    static Member anyAt(ClientGroup group, InetAddress address) {
        return new Member(group, "", address, false);
    }

    /** Returns the same client as a member of the group {@code wider}. */
    Member in(ClientGroup wider) {
        return new Member(wider, id, address, isTransactional);
    }
}
