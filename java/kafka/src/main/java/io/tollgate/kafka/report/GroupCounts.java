package io.tollgate.kafka.report;

import io.tollgate.kafka.report.HeavyHitters.Counter;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/** Counts the heaviest {@link ClientGroup}s, each with its addresses. Not thread-safe. */
final class GroupCounts {
    /** A counter with its tables, but without the characters of its texts and its addresses. */
    private static final int GROUP_BYTES = 640;
    /** Counters for the whole IDs of a group. An ID with over a quarter of its weight has one. */
    private static final int IDS = 4;
    /** Such a counter with the longest ID. */
    private static final int ID_BYTES = 128 + ClientGroup.TEXT * Character.BYTES;

    /** What is known of a group's clients since it got its counter. */
    static final class Members {
        private final ClientGroup group;
        private final long sinceMs;
        private final Addresses addresses = new Addresses();
        private final HeavyHitters<String, Void> ids = new HeavyHitters<>(IDS);

        private Members(Member first, long sinceMs) {
            this.group = first.group();
            this.sinceMs = sinceMs;
        }

        long sinceMs() {
            return sinceMs;
        }

        Addresses addresses() {
            return addresses;
        }

        /** With the ID that all have, or else with the pattern and the heaviest ID. */
        String name(String ofAddresses) {
            String id = ids.heaviest().get(0).key();
            String name = group.name(ofAddresses, ids.size() == 1 ? id : group.idPattern());
            return hasExample() ? name + " such as " + ClientGroup.quote(id) : name;
        }

        /** The share of that example, if it is large. See {@link Addresses#blame}. */
        String shareOfExample(long all, long missed) {
            Counter<String, Void> id = ids.heaviest().get(0);
            Portion share = new Portion(id.atLeast(), id.atMost() + missed, all);
            return hasExample() && share.isLarge() ? " (" + share + ")" : "";
        }

        /** Among unrelated clients, none stands for the others. */
        private boolean hasExample() {
            // By identity, because an application whose IDs are UUIDs has the same pattern.
            return ids.size() > 1 && group != ClientGroup.ANY;
        }

        private long bytes() {
            long characters = group.idPattern().length() + group.library().length();
            return GROUP_BYTES + characters * Character.BYTES + (long) ids.size() * ID_BYTES + addresses.bytes();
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
        members.ids.add(member.id(), weight, () -> null);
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
