package io.tollgate.kafka.report;

import io.tollgate.kafka.report.GroupCounts.Members;
import io.tollgate.kafka.report.HeavyHitters.Counter;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Who has brought how much since a point in time, and whom to name for it. The weights are either
 * new producer IDs or bytes of state.
 *
 * <p>It has {@value #GROUPS} counters for groups, so a share is at most a sixteenth of the whole
 * too low. IDs may vary in a way that no pattern catches. So once the counters run out, it also
 * counts by the first word of the ID, and by address alone. It names the patterns, unless the
 * first words explain much more. Not thread-safe.
 */
final class Tally {
    static final int GROUPS = 16;

    private static final int LISTED = 3;
    private static final int OWN_BYTES = 256;

    private final long startMs;
    private final LongAdder dropped;
    private final GroupCounts byPattern;
    /** These three are null while each pattern has a counter. */
    private GroupCounts byFirstWord;

    private GroupCounts byAddress;
    private RandomIds randomIds;
    /** The weight that came before those three began. */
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
     * @return the least that the member's pattern or first word has brought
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
            randomIds = new RandomIds();
            beforeWider = total - unnamed;
        }
        total += weight;
        long ofPattern = byPattern.add(member, weight, nowMs);
        if (byFirstWord == null) {
            return ofPattern;
        }
        randomIds.add(member);
        byAddress.add(member.in(ClientGroup.ANY), weight, nowMs);
        long ofFirstWord = byFirstWord.add(member.in(member.group().byFirstWord()), weight, nowMs);
        return Math.max(ofPattern, ofFirstWord);
    }

    boolean hasRandomIds() {
        return randomIds != null && randomIds.areMany();
    }

    /**
     * @param flood a large group with this weight is named, however little it explains
     * @return empty if nothing was counted
     */
    String causes(long flood) {
        return causes(flood, LISTED);
    }

    /** The same with only the heaviest group. */
    String topCause() {
        return causes(Long.MAX_VALUE, 1);
    }

    private String causes(long flood, int listed) {
        if (total == 0) {
            return "";
        }
        GroupCounts counts = mostTelling(flood);
        long missed = counts == byPattern ? unnamed : unnamed + beforeWider;
        String names = large(counts, flood).stream()
                .limit(listed)
                .map(group -> name(group, missed, counts != byAddress))
                .collect(Collectors.joining(", "));
        String causes = names.isEmpty() ? "no client stands out" : names;
        long unexplained = counts == byAddress ? total : total - sum(large(counts, flood));
        boolean mayHideFlood =
                hasRandomIds() && Portion.exact(unexplained, total).explainsEnough();
        return mayHideFlood ? causes + "; " + randomIds.describe() : causes;
    }

    private GroupCounts mostTelling(long flood) {
        if (byFirstWord == null) {
            return byPattern;
        }
        long ofPatterns = sum(large(byPattern, flood));
        long ofFirstWords = sum(large(byFirstWord, flood));
        if (ofPatterns == 0) {
            return ofFirstWords == 0 ? byAddress : byFirstWord;
        }
        return ofFirstWords > 2 * ofPatterns ? byFirstWord : byPattern;
    }

    /** The groups that may be named; none if they explain too little. */
    private List<Counter<ClientGroup, Members>> large(GroupCounts counts, long flood) {
        List<Counter<ClientGroup, Members>> large = counts.heaviest().stream()
                .limit(LISTED)
                .filter(group -> Portion.exact(group.atLeast(), total).isLarge())
                .toList();
        boolean hasFlood = large.stream().anyMatch(group -> group.atLeast() >= flood);
        return hasFlood || Portion.exact(sum(large), total).explainsEnough() ? large : List.of();
    }

    private static long sum(List<Counter<ClientGroup, Members>> groups) {
        return groups.stream().mapToLong(Counter::atLeast).sum();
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
        return Stream.of(byPattern, byFirstWord, byAddress)
                .filter(Objects::nonNull)
                .flatMap(counts -> counts.heaviest().stream())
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
        long wider =
                byFirstWord == null ? 0 : 2 * OWN_BYTES + RandomIds.BYTES + byFirstWord.bytes() + byAddress.bytes();
        return OWN_BYTES + byPattern.bytes() + wider;
    }
}
