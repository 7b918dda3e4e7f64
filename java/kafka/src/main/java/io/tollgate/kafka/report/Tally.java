package io.tollgate.kafka.report;

import io.tollgate.kafka.report.GroupCounts.Members;
import io.tollgate.kafka.report.HeavyHitters.Counter;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;

/**
 * Counts new producer IDs or bytes of state by client group, and describes the largest groups for
 * the log. The counted amount is called <i>weight</i>. A <i>group</i> is a set of clients whose IDs
 * match one pattern, such as {@code orders-*}. A group is <i>large</i> if it has at least a tenth
 * of the total weight.
 *
 * <p>There are {@value #GROUPS} counters for groups, so a group's reported share is too low by at
 * most a sixteenth of the total. Client IDs may vary in a way that no pattern catches. So once the
 * counters run out, two <i>fallback</i> groupings start: by the first word of the client ID, and by
 * address alone. The description uses the patterns, unless the first words explain over twice as
 * much weight. If neither has a group to name, it uses the addresses. Not thread-safe.
 */
final class Tally {
    static final int GROUPS = 16;

    /** The maximum number of groups that one description names. */
    private static final int MAX_LISTED = 3;
    /** The estimated heap bytes of a tally with one empty grouping. */
    private static final int OWN_BYTES = 256;

    private final long startMs;
    private final LongAdder dropped;
    private final GroupCounts byPattern;
    /** The weights by the first word of the client ID. Null until the fallback starts. */
    private GroupCounts byFirstWord;

    /** The weights by IP address, whatever the client ID. Null until the fallback starts. */
    private GroupCounts byAddress;
    /** The detector of random client IDs. Null until the fallback starts. */
    private RandomIds randomIds;
    /** The weight that known clients added before the fallback groupings started to count. */
    private long weightBeforeFallback;

    private long total;
    /** The part of the total weight that came from unknown clients. */
    private long unknownWeight;

    /**
     * Creates an empty tally.
     *
     * @param dropped is incremented for each group or address that loses its counter to another
     */
    Tally(long startMs, LongAdder dropped) {
        this.startMs = startMs;
        this.dropped = dropped;
        this.byPattern = new GroupCounts(GROUPS, dropped);
    }

    /**
     * Adds a client's weight.
     *
     * @param member the client, or null if it is unknown
     * @return a lower bound of the weight of the client's group, by pattern or by first word,
     *     whichever is greater. It is 0 for an unknown client
     */
    long add(Member member, long weight) {
        if (member == null) {
            total += weight;
            unknownWeight += weight;
            return 0;
        }
        if (byFirstWord == null && byPattern.wouldDrop(member.group())) {
            byFirstWord = new GroupCounts(GROUPS, dropped);
            byAddress = new GroupCounts(1, dropped);
            randomIds = new RandomIds();
            weightBeforeFallback = total - unknownWeight;
        }
        total += weight;
        long ofPattern = byPattern.add(member, weight);
        if (byFirstWord == null) {
            return ofPattern;
        }
        randomIds.add(member);
        byAddress.add(member.in(ClientGroup.ANY), weight);
        long ofFirstWord = byFirstWord.add(member.in(member.group().byFirstWord()), weight);
        return Math.max(ofPattern, ofFirstWord);
    }

    boolean hasRandomIds() {
        return randomIds != null && randomIds.areMany();
    }

    /**
     * Returns a text that names up to three large groups, each with its share of the total weight
     * and its addresses. The text is "no client stands out" if the large groups have under a
     * quarter of the total together, and empty if nothing was counted.
     *
     * @param floodWeight the weight that counts as a flood. If a large group reaches it, the large
     *     groups are named even if they have under a quarter of the total
     */
    String causes(long floodWeight) {
        return causes(floodWeight, MAX_LISTED);
    }

    /**
     * Returns a text that names only the heaviest group, with its share and its addresses. The text
     * is "no client stands out" if the large groups have under a quarter of the total together, and
     * empty if nothing was counted.
     */
    String topCause() {
        return causes(Long.MAX_VALUE, 1);
    }

    /**
     * Returns the group that {@link #causes(long)} names first, unless only its address stands out.
     *
     * @param user the user whose clients this tally counts
     */
    Optional<Suspect> suspect(String user, long floodWeight) {
        GroupCounts counts = bestGrouping(floodWeight);
        if (counts == byAddress) {
            return Optional.empty();
        }
        return largeGroups(counts, floodWeight).stream()
                .findFirst()
                .map(group -> group.value().asSuspectOf(user));
    }

    private String causes(long floodWeight, int listed) {
        if (total == 0) {
            return "";
        }
        GroupCounts counts = bestGrouping(floodWeight);
        long missed = counts == byPattern ? unknownWeight : unknownWeight + weightBeforeFallback;
        String names = largeGroups(counts, floodWeight).stream()
                .limit(listed)
                .map(group -> name(group, missed, counts != byAddress))
                .collect(Collectors.joining(", "));
        String causes = names.isEmpty() ? "no client stands out" : names;
        long unexplained = counts == byAddress ? total : total - sum(largeGroups(counts, floodWeight));
        boolean mayHideFlood =
                hasRandomIds() && Portion.exact(unexplained, total).explainsEnough();
        return mayHideFlood ? causes + "; " + randomIds.describe() : causes;
    }

    /** Returns the grouping that the description uses: by pattern, first word or address. */
    private GroupCounts bestGrouping(long floodWeight) {
        if (byFirstWord == null) {
            return byPattern;
        }
        long ofPatterns = sum(largeGroups(byPattern, floodWeight));
        long ofFirstWords = sum(largeGroups(byFirstWord, floodWeight));
        if (ofPatterns == 0) {
            return ofFirstWords == 0 ? byAddress : byFirstWord;
        }
        return ofFirstWords > 2 * ofPatterns ? byFirstWord : byPattern;
    }

    /**
     * Returns up to three groups that each have at least a tenth of the total weight, the heaviest
     * first. Returns no groups if they have under a quarter of the total together, unless one of
     * them reaches {@code floodWeight}.
     */
    private List<Counter<ClientGroup, Members>> largeGroups(GroupCounts counts, long floodWeight) {
        List<Counter<ClientGroup, Members>> large = counts.heaviest().stream()
                .limit(MAX_LISTED)
                .filter(group -> Portion.exact(group.atLeast(), total).isLarge())
                .toList();
        boolean hasFlood = large.stream().anyMatch(group -> group.atLeast() >= floodWeight);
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

    /**
     * Returns the group and the IP address that all counted clients share, or null if there is not
     * exactly one of each. Weight that was added without a client is ignored. The result stands for
     * the whole group, so its client ID is set to the empty string.
     */
    Member only() {
        return byPattern.only();
    }

    long startMs() {
        return startMs;
    }

    long total() {
        return total;
    }

    /** Returns the estimated heap size of this tally, in bytes. */
    long bytes() {
        long fallbackBytes =
                byFirstWord == null ? 0 : 2 * OWN_BYTES + RandomIds.BYTES + byFirstWord.bytes() + byAddress.bytes();
        return OWN_BYTES + byPattern.bytes() + fallbackBytes;
    }
}
