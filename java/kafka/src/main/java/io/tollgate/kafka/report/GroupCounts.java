package io.tollgate.kafka.report;

import io.tollgate.kafka.report.HeavyHitters.Counter;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/**
 * Finds the heaviest {@link ClientGroup}s, and counts the IP addresses and client IDs of each. A
 * <i>group</i> is a set of clients whose IDs match one pattern, such as {@code orders-*}. Its
 * <i>weight</i> is the number of new producer IDs, bytes or refusals that it has caused.
 *
 * <p>The number of counters is fixed, so a new group may evict the lightest one. Not thread-safe.
 */
final class GroupCounts {
    /**
     * The estimated heap bytes of one group's counter and its empty tables. The group's strings,
     * client IDs and addresses are counted separately.
     */
    private static final int GROUP_BYTES = 640;
    /**
     * The maximum number of client IDs that are counted in each group. With four counters, an ID
     * that has over a quarter of the group's weight is never missed.
     */
    private static final int MAX_IDS = 4;
    /** The estimated heap bytes of one client ID's counter, with an ID of the maximum length. */
    private static final int ID_BYTES = 128 + ClientGroup.TEXT * Character.BYTES;

    /** The addresses and client IDs of one group, counted since the group got its counter. */
    static final class Members {
        private final ClientGroup group;
        private final Addresses addresses = new Addresses();
        private final HeavyHitters<String, Void> ids = new HeavyHitters<>(MAX_IDS);
        /** The weight of its transactional producers, less that of its other producers. */
        private long transactionalLead;

        private Members(Member first) {
            this.group = first.group();
        }

        Addresses addresses() {
            return addresses;
        }

        /**
         * Returns the group's name for the log: {@code addressText}, then the client ID. If the
         * group has several client IDs, the name shows their pattern, with the heaviest ID as an
         * example.
         */
        String name(String addressText) {
            String name = group.name(addressText, idOrPattern());
            return hasExample() ? name + " such as " + ClientGroup.quote(heaviestId()) : name;
        }

        private String heaviestId() {
            return ids.heaviest().get(0).key();
        }

        private String idOrPattern() {
            return ids.size() == 1 ? heaviestId() : group.idPattern();
        }

        Suspect asSuspectOf(String user) {
            return new Suspect(user, idOrPattern(), heaviestId(), transactionalLead > 0);
        }

        /**
         * Returns the share of the group's heaviest client ID in the total weight, as text such as
         * " (40 %)". The log puts it after a group's name that gives this ID as an example, as in
         * "orders-* such as orders-7". The text is empty if the name gives no example, or if the
         * share is under a tenth.
         *
         * @param all the total weight of all groups, which counts as 100 %
         * @param missed the maximum weight that this group may have caused without being counted,
         *     for example before it got its counter. That weight may belong to this ID, so it can
         *     turn the text into " (at least 40 %)"
         */
        String shareOfExample(long all, long missed) {
            Counter<String, Void> id = ids.heaviest().get(0);
            Portion share = new Portion(id.atLeast(), id.atMost() + missed, all);
            return hasExample() && share.isLarge() ? " (" + share + ")" : "";
        }

        /**
         * Returns whether the group's name shows one client ID as an example. That needs several
         * IDs. The catch-all group {@link ClientGroup#ANY} shows none, because its clients are
         * unrelated.
         */
        private boolean hasExample() {
            // Compares by identity, because the group of clients whose IDs are UUIDs can equal ANY.
            return ids.size() > 1 && group != ClientGroup.ANY;
        }

        private long bytes() {
            long characters = group.idPattern().length() + group.library().length();
            return GROUP_BYTES + characters * Character.BYTES + (long) ids.size() * ID_BYTES + addresses.bytes();
        }
    }

    private final HeavyHitters<ClientGroup, Members> groups;
    private final LongAdder dropped;

    /**
     * Creates empty counts.
     *
     * @param counters the maximum number of groups that are counted at once
     * @param dropped is incremented for each group or address that is evicted
     */
    GroupCounts(int counters, LongAdder dropped) {
        this.groups = new HeavyHitters<>(counters);
        this.dropped = dropped;
    }

    /** Returns whether adding {@code group} would evict another group. */
    boolean wouldDrop(ClientGroup group) {
        return groups.wouldDrop(group);
    }

    /**
     * Adds {@code weight} to a client's group, and returns a lower bound of that group's total
     * weight.
     */
    long add(Member member, long weight) {
        if (wouldDrop(member.group())) {
            dropped.increment();
        }
        Counter<ClientGroup, Members> counter = groups.add(member.group(), weight, () -> new Members(member));
        Members members = counter.value();
        members.ids.add(member.id(), weight, () -> null);
        members.transactionalLead += member.isTransactional() ? weight : -weight;
        if (members.addresses.add(member.address(), weight)) {
            dropped.increment();
        }
        return counter.atLeast();
    }

    List<Counter<ClientGroup, Members>> heaviest() {
        return groups.heaviest();
    }

    /**
     * Returns the only client that was counted, with an empty client ID. Returns null unless all
     * weight came from one group at one address.
     */
    Member only() {
        if (groups.size() != 1) {
            return null;
        }
        Members members = groups.counters().get(0).value();
        InetAddress address = members.addresses.only();
        return address == null ? null : Member.anyAt(members.group, address);
    }

    long bytes() {
        long bytes = 0;
        for (Counter<ClientGroup, Members> counter : groups.counters()) {
            bytes += counter.value().bytes();
        }
        return bytes;
    }
}
