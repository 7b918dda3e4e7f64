package io.tollgate.kafka.report;

import io.tollgate.kafka.report.GroupCounts.Members;
import io.tollgate.kafka.report.HeavyHitters.Counter;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;

/**
 * Who has brought how much since a point in time, and whom to name for it. The weights are either
 * new producer IDs or bytes of state.
 *
 * <p>It has {@value #GROUPS} counters for groups, so a share is at most a sixteenth of the whole
 * too low. IDs may vary in a way that no pattern catches. So once the counters run out, it also
 * counts by the first word of the ID, and by address alone. It names the narrowest groups that
 * explain enough. Not thread-safe.
 */
final class Tally {
    static final int GROUPS = 16;

    private static final int LISTED = 3;
    private static final int OWN_BYTES = 256;

    private final long startMs;
    private final LongAdder dropped;
    private final GroupCounts byPattern;
    /** These two are null while each pattern has a counter. */
    private GroupCounts byFirstWord;

    private GroupCounts byAddress;
    /** The weight that came before those two began. */
    private long beforeWider;

    private long total;
    /** The part of the total whose clients are not known. */
    private long unnamed;

    Tally(long startMs, LongAdder dropped) {
        this.startMs = startMs;
        this.dropped = dropped;
        this.byPattern = new GroupCounts(GROUPS, dropped);
    }

    /**
     * @param member null if the client is not known
     * @return the least that the member's group has brought
     */
    long add(Member member, long weight, long nowMs) {
        if (member == null) {
            total += weight;
            unnamed += weight;
            return 0;
        }
        if (byFirstWord == null && byPattern.wouldDrop(member.group())) {
            byFirstWord = new GroupCounts(GROUPS, dropped);
            byAddress = new GroupCounts(1, dropped);
            beforeWider = total - unnamed;
        }
        if (byFirstWord != null) {
            byFirstWord.add(member.in(member.group().byFirstWord()), weight, nowMs);
            byAddress.add(member.in(ClientGroup.ANY), weight, nowMs);
        }
        total += weight;
        return byPattern.add(member, weight, nowMs);
    }

    /**
     * @param flood a large group with this weight is named, however little it explains
     * @return empty if nothing was counted
     */
    String causes(long flood) {
        if (total == 0) {
            return "";
        }
        String causes = causes(byPattern, unnamed, flood);
        if (causes.isEmpty() && byFirstWord != null) {
            causes = causes(byFirstWord, unnamed + beforeWider, flood);
            causes = causes.isEmpty() ? causes(byAddress, unnamed + beforeWider, flood) : causes;
        }
        return causes.isEmpty() ? "no client stands out" : causes;
    }

    private String causes(GroupCounts counts, long missed, long flood) {
        List<Counter<ClientGroup, Members>> large = counts.heaviest().stream()
                .limit(LISTED)
                .filter(group -> Portion.exact(group.atLeast(), total).isLarge())
                .toList();
        long explained = large.stream().mapToLong(Counter::atLeast).sum();
        boolean hasFlood = large.stream().anyMatch(group -> group.atLeast() >= flood);
        if (!hasFlood && !Portion.exact(explained, total).explainsEnough()) {
            return "";
        }
        return large.stream()
                .map(group -> name(group, missed, counts != byAddress))
                .collect(Collectors.joining(", "));
    }

    private String name(Counter<ClientGroup, Members> group, long missed, boolean isOneApplication) {
        Portion share = new Portion(group.atLeast(), group.atMost() + missed, total);
        Members members = group.value();
        long unseen = share.atMost() - share.atLeast();
        String addresses = members.addresses().blame(total, unseen, isOneApplication);
        return share + " from " + members.name(addresses) + members.shareOfExample(total, unseen);
    }

    /** The rate of all, or that of a flood that began later, if more. */
    double perHour(long flood, long nowMs) {
        return byPattern.heaviest().stream()
                .filter(group -> group.atLeast() >= flood)
                .map(group -> rate(group.atLeast(), nowMs - group.value().sinceMs()))
                .reduce(rate(total, nowMs - startMs), Math::max);
    }

    private static double rate(long weight, long withinMs) {
        return weight * 3_600_000.0 / Math.max(withinMs, 1_000);
    }

    /** See {@link GroupCounts#only}. */
    Member only() {
        return byPattern.only();
    }

    long startMs() {
        return startMs;
    }

    long total() {
        return total;
    }

    long bytes() {
        long wider = byFirstWord == null ? 0 : 2 * OWN_BYTES + byFirstWord.bytes() + byAddress.bytes();
        return OWN_BYTES + byPattern.bytes() + wider;
    }
}
