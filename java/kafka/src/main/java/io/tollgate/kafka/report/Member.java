package io.tollgate.kafka.report;

import io.tollgate.kafka.broker.Client;
import java.net.InetAddress;

/** A client with its group, which is worked out before any lock is taken. Its texts are short. */
public record Member(ClientGroup group, String id, InetAddress address) {
    private record Seen(Client client, Member member) {}

    /** To find a group takes longer than all the counting, and one request is counted twice. */
    private static volatile Seen latest;

    public static Member of(Client client) {
        Seen seen = latest;
        if (seen == null || !seen.client.equals(client)) {
            seen = new Seen(client, new Member(ClientGroup.of(client), ClientGroup.idOf(client), client.address()));
            latest = seen;
        }
        return seen.member;
    }

    Member in(ClientGroup wider) {
        return new Member(wider, id, address);
    }
}
