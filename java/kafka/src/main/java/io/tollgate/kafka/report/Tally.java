package io.tollgate.kafka.report;

import io.tollgate.kafka.report.GroupCounts.Member;
import io.tollgate.kafka.report.GroupCounts.Members;
import io.tollgate.kafka.report.HeavyHitters.Counter;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;

/**
 * Who has brought how many new producer IDs since a point in time, and whom to name for them.
 *
 * <p>It has {@value #GROUPS} counters for groups, so a share is at most a sixteenth of the whole
 * too low. IDs may vary in a way that no pattern catches. So once the counters run out, it also
 * counts by the first word of the ID, and by address alone. It names the narrowest groups that
 * explain enough. Not thread-safe.
 */
final class Tally {
    static final int GROUPS = 16;
    /**
     * An application that brings so many producer IDs within half an hour most likely creates them
     * in a loop. In 20 partitions, a day at this rate takes 400 MB of the broker's heap.
     */
    static final int FLOOD = 1_000;

    private static final int LISTED = 3;
    private static final int OWN_BYTES = 256;

    private final long startMs;
    private final LongAdder dropped;
    private final GroupCounts byPattern;
    /** These two are null while each pattern has a counter. */
    private GroupCounts byFirstWord;

    private GroupCounts byAddress;
    /** The producer IDs that came before those two began. */
    private long beforeWider;

    private long producerIds;

    Tally(long startMs, LongAdder dropped) {
        this.startMs = startMs;
        this.dropped = dropped;
        this.byPattern = new GroupCounts(GROUPS, dropped);
    }

    /** @return the least that the member's group has brought */
    long add(Member member, long nowMs) {
        if (byFirstWord == null && byPattern.wouldDrop(member.group())) {
            byFirstWord = new GroupCounts(GROUPS, dropped);
            byAddress = new GroupCounts(1, dropped);
            beforeWider = producerIds;
        }
        if (byFirstWord != null) {
            byFirstWord.add(member.in(member.group().byFirstWord()), nowMs);
            byAddress.add(member.in(ClientGroup.ANY), nowMs);
        }
        producerIds++;
        return byPattern.add(member, nowMs);
    }

    /** @return empty if nothing was counted */
    String describe(long nowMs) {
        if (producerIds == 0) {
            return "";
        }
        String causes = causes(byPattern, 0);
        if (causes.isEmpty() && byFirstWord != null) {
            causes = causes(byFirstWord, beforeWider);
            causes = causes.isEmpty() ? causes(byAddress, beforeWider) : causes;
        }
        long minutes = Math.max(1, (nowMs - startMs + 59_999) / 60_000);
        return producerIds + " new producer IDs in " + minutes + " min: "
                + (causes.isEmpty() ? "no client stands out" : causes);
    }

    private String causes(GroupCounts counts, long missed) {
        List<Counter<ClientGroup, Members>> large = counts.heaviest().stream()
                .limit(LISTED)
                .filter(group -> Portion.exact(group.atLeast(), producerIds).isLarge())
                .toList();
        long explained = large.stream().mapToLong(Counter::atLeast).sum();
        boolean hasFlood = large.stream().anyMatch(group -> group.atLeast() >= FLOOD);
        if (!hasFlood && !Portion.exact(explained, producerIds).explainsEnough()) {
            return "";
        }
        return large.stream()
                .map(group -> name(group, missed, counts != byAddress))
                .collect(Collectors.joining(", "));
    }

    private String name(Counter<ClientGroup, Members> group, long missed, boolean isOneApplication) {
        Portion share = new Portion(group.atLeast(), group.atMost() + missed, producerIds);
        Members members = group.value();
        String addresses = members.addresses().blame(producerIds, share.atMost() - share.atLeast(), isOneApplication);
        return share + " from " + members.name(addresses);
    }

    /** The rate of all, or that of a flood that began later, if more. */
    double perHour(long nowMs) {
        return byPattern.heaviest().stream()
                .filter(group -> group.atLeast() >= FLOOD)
                .map(group -> perHour(group.atLeast(), nowMs - group.value().sinceMs()))
                .reduce(perHour(producerIds, nowMs - startMs), Math::max);
    }

    private static double perHour(long producerIds, long withinMs) {
        return producerIds * 3_600_000.0 / Math.max(withinMs, 1_000);
    }

    /** See {@link GroupCounts#only}. */
    Member only() {
        return byPattern.only();
    }

    long startMs() {
        return startMs;
    }

    long producerIds() {
        return producerIds;
    }

    long bytes() {
        long wider = byFirstWord == null ? 0 : 2 * OWN_BYTES + byFirstWord.bytes() + byAddress.bytes();
        return OWN_BYTES + byPattern.bytes() + wider;
    }
}
