package io.tollgate.kafka.report;

import io.tollgate.kafka.report.HeavyHitters.Counter;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/** Counts the heaviest {@link ClientGroup}s, each with its addresses. Not thread-safe. */
final class GroupCounts {
    /** A counter with its tables, but without the characters of its texts and its addresses. */
    private static final int GROUP_BYTES = 512;

    /** What is known of a group's clients since it got its counter. */
    static final class Members {
        private final ClientGroup group;
        private final long sinceMs;
        private final Addresses addresses = new Addresses();
        /** The ID that all have, or else the pattern. */
        private String id;

        private Members(Member first, long sinceMs) {
            this.group = first.group();
            this.id = first.id();
            this.sinceMs = sinceMs;
        }

        long sinceMs() {
            return sinceMs;
        }

        Addresses addresses() {
            return addresses;
        }

        String name(String ofAddresses) {
            return group.name(ofAddresses, id);
        }

        private long bytes() {
            int characters =
                    id.length() + group.idPattern().length() + group.library().length();
            return GROUP_BYTES + (long) characters * Character.BYTES + addresses.bytes();
        }
    }

    private final HeavyHitters<ClientGroup, Members> groups;
    private final LongAdder dropped;

    /** @param dropped counts each group and each address that loses its counter */
    GroupCounts(int counters, LongAdder dropped) {
        this.groups = new HeavyHitters<>(counters);
        this.dropped = dropped;
    }

    boolean wouldDrop(ClientGroup group) {
        return groups.wouldDrop(group);
    }

    /** @return the least that the member's group has brought */
    long add(Member member, long weight, long nowMs) {
        if (wouldDrop(member.group())) {
            dropped.increment();
        }
        Counter<ClientGroup, Members> counter = groups.add(member.group(), weight, () -> new Members(member, nowMs));
        Members members = counter.value();
        if (!members.id.equals(member.id())) {
            members.id = members.group.idPattern();
        }
        if (members.addresses.add(member.address(), weight)) {
            dropped.increment();
        }
        return counter.atLeast();
    }

    List<Counter<ClientGroup, Members>> heaviest() {
        return groups.heaviest();
    }

    /** The one group at one address that was counted, without its ID; null if there are several. */
    Member only() {
        if (groups.size() != 1) {
            return null;
        }
        Members members = groups.counters().get(0).value();
        InetAddress address = members.addresses.only();
        return address == null ? null : new Member(members.group, "", address);
    }

    long bytes() {
        long bytes = 0;
        for (Counter<ClientGroup, Members> counter : groups.counters()) {
            bytes += counter.value().bytes();
        }
        return bytes;
    }
}
