package io.tollgate.kafka.clients;

import io.tollgate.kafka.clients.Application.Key;
import io.tollgate.kafka.clients.Application.OfAccount;
import io.tollgate.kafka.clients.Application.OfAllUsers;
import io.tollgate.kafka.clients.Application.OfUser;
import io.tollgate.kafka.config.ClientName;
import io.tollgate.kafka.config.LiveQuotas;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides who leaks. A verdict needs {@link Evidence}. It lasts until the leak has paused for a
 * while, or until its producers turn out to be in use. A leak that the broker refuses brings few
 * producers, so each refusal prolongs the verdict. Only {@link #leaks} is thread-safe.
 */
final class Judge {
    /** The share of a wider group up to which a narrower one is always just a part of its leak. */
    private static final double SMALL_SHARE = 0.1;
    /** The share above which it never is. */
    private static final double LARGEST_SHARE = 2.0 / 3;
    /** How often an application is examined within the pause that ends a verdict. */
    private static final int EXAMINATIONS = 30;

    /**
     * @param witnesses some of the leak's producers
     * @param count the estimated number of its producers
     * @param lastMs when it last ran
     */
    private record Verdict(Leak leak, List<Producer> witnesses, long count, long lastMs) {}

    private final Applications applications;
    private final LiveQuotas quotas;
    private final long pauseMs;
    private final Map<Key, Verdict> verdicts = new HashMap<>();
    private Key first;
    private volatile List<Leak> leaks = List.of();

    /** @param pauseMs for how long a verdict outlasts its leak */
    Judge(Applications applications, LiveQuotas quotas, long pauseMs) {
        this.applications = applications;
        this.quotas = quotas;
        this.pauseMs = pauseMs;
    }

    /** Returns the leaks, the most urgent first. */
    List<Leak> leaks() {
        return leaks;
    }

    boolean names(Key key) {
        return verdicts.containsKey(key);
    }

    /** Returns the applications that leak or may, unless they were examined a moment ago. */
    List<Key> suspects(long nowMs) {
        long fewest = (long) Evidence.PERIODS * Evidence.PER_PERIOD_IF_SHORT;
        return Stream.concat(verdicts.keySet().stream(), applications.keysWithAtLeast(fewest))
                .distinct()
                .filter(key -> applications.get(key) == null || applications.get(key).nextExaminationMs <= nowMs)
                .toList();
    }

    /** Renews the verdict on one application, and returns whether it leaks. */
    boolean judge(Key key, boolean isShortOfHeap, long nowMs) {
        Application application = applications.get(key);
        Verdict before = verdicts.remove(key);
        // The name of a client ID's quota has singled its clients out already.
        if (application == null
                || key instanceof OfAccount paying && !paying.account().isOfUser()) {
            return false;
        }
        application.sample.expire(nowMs);
        int perPeriod = isShortOfHeap && key instanceof OfUser ? Evidence.PER_PERIOD_IF_SHORT : Evidence.PER_PERIOD;
        Predicate<Origin> isHeld = heldAmong(key);
        Verdict verdict = findEvidence(application, isHeld, perPeriod, nowMs)
                .map(evidence -> verdictOn(key, evidence, isHeld, before))
                .orElse(before == null || isRefuted(before, nowMs) ? null : before);
        if (verdict != null && lasts(verdict, application, nowMs)) {
            verdicts.put(key, verdict);
        } else if (before != null) {
            application.forgetCounts();
        }
        return names(key);
    }

    private static boolean isRefuted(Verdict verdict, long nowMs) {
        long abandoned = verdict.witnesses.stream()
                .filter(producer -> producer.isAbandoned(nowMs))
                .count();
        return 2 * abandoned < verdict.witnesses.size();
    }

    private boolean lasts(Verdict verdict, Application application, long nowMs) {
        return nowMs - verdict.lastMs < pauseMs
                || application.refusedMs != null && nowMs - application.refusedMs < pauseMs;
    }

    /** It looks first at the producers that no quota holds, because those still need a stop. */
    private Optional<Evidence> findEvidence(
            Application application, Predicate<Origin> isHeld, int perPeriod, long nowMs) {
        if (!Evidence.isPossible(application, perPeriod)) {
            return Optional.empty();
        }
        application.nextExaminationMs = nowMs + pauseMs / EXAMINATIONS;
        Predicate<Producer> counts = notOfNarrowerGroup(application);
        Predicate<Producer> isFree = producer -> !isHeld.test(producer.origin);
        return Evidence.against(application, counts, perPeriod, nowMs)
                .map(ofAll -> Evidence.against(application, counts.and(isFree), perPeriod, nowMs)
                        .filter(ofFree -> nowMs - ofFree.lastMs() < pauseMs)
                        .orElse(ofAll));
    }

    /** Returns the test for the producers that the application of one user and shape leaves over. */
    private Predicate<Producer> notOfNarrowerGroup(Application application) {
        if (application.key instanceof OfUser) {
            return producer -> true;
        }
        List<Producer> all = Sample.producersOf(application.sample.periods(), producer -> true);
        Function<Producer, Key> narrower = producer -> OfUser.of(producer.origin);
        Map<Key, Long> counts = all.stream().collect(Collectors.groupingBy(narrower, Collectors.counting()));
        Set<Key> leftOvers = new HashSet<>(counts.keySet());
        leftOvers.removeIf(key -> names(key) || !isSmall(key, (double) counts.get(key) / all.size(), application));
        Predicate<Producer> isLeftOver = producer -> leftOvers.contains(narrower.apply(producer));
        if (application.key instanceof OfAllUsers) {
            return isLeftOver;
        }
        // Many small jobs are no leak. IDs with random letters begin alike, or never come again.
        List<Producer> leftOver = all.stream().filter(isLeftOver).toList();
        String word = leftOver.isEmpty() ? "" : Phrases.commonest(Phrases.originsOf(leftOver), Judge::firstWordOf);
        return isLeftOver
                .and(producer -> !names(OfAllUsers.of(producer.origin)))
                .and(producer -> producer.isFirstOfShape
                        || !word.isEmpty() && firstWordOf(producer.origin).equals(word));
    }

    /** Whether a narrower group is too small a part of a wider one to be the whole leak itself. */
    private boolean isSmall(Key narrower, double share, Application wider) {
        if (share <= SMALL_SHARE) {
            return true;
        }
        // A few users can share a leak, each too slowly for a verdict of its own.
        Application own = applications.get(narrower);
        return wider.key instanceof OfAllUsers
                && share <= LARGEST_SHARE
                && own != null
                && own.sample.count()
                        < 1.5 * Evidence.PER_PERIOD * own.sample.periods().size();
    }

    private static String firstWordOf(Origin origin) {
        return ClientIds.firstWordOf(origin.id());
    }

    /** Returns the test whether a quota holds a client. It asks only once for each user and ID. */
    private Predicate<Origin> heldAmong(Key key) {
        Map<List<String>, Boolean> answers = new HashMap<>();
        return origin -> answers.computeIfAbsent(
                List.of(origin.user(), origin.id()), any -> Leak.isHeld(quotas, origin, key instanceof OfAllUsers));
    }

    /** It keeps the earlier name and topic while they fit, because a change raises a new alert. */
    private Verdict verdictOn(Key key, Evidence evidence, Predicate<Origin> isHeld, Verdict before) {
        List<Producer> producers = evidence.producers();
        List<Origin> origins = Phrases.originsOf(producers);
        ClientName name = key instanceof OfAccount ? null : nameOf(origins, before);
        List<Origin> named = name == null
                ? typicalOf(origins)
                : origins.stream().filter(origin -> name.matches(origin.id())).toList();
        Map<Boolean, List<Origin>> byHeld = named.stream().collect(Collectors.partitioningBy(isHeld));
        Origin example = byHeld.get(byHeld.get(true).size() >= LeakName.MOST * named.size())
                .get(0);
        boolean keepsTopic = before != null
                && named.stream().anyMatch(origin -> origin.topic().equals(before.leak.topic()));
        Leak leak = new Leak(
                key instanceof OfAllUsers ? null : example.user(),
                name,
                example,
                keepsTopic ? before.leak.topic() : Phrases.commonest(named, Origin::topic),
                Phrases.clients(named, name == null ? "*" : name.name()),
                "about " + evidence.count() + " producers in "
                        + Phrases.minutes(evidence.lastMs() - evidence.firstMs()),
                name == null ? "" : othersWith(name, key, evidence, named));
        List<Producer> witnesses = producers.stream().limit(Sample.SIZE).toList();
        return new Verdict(leak, witnesses, evidence.count(), evidence.lastMs());
    }

    /**
     * Returns the examples of a leak without a name, the latest first. The evidence can include
     * healthy clients that write rarely, but those seldom have the leak's first word and topic.
     */
    private static List<Origin> typicalOf(List<Origin> origins) {
        Function<Origin, List<String>> kind = origin -> List.of(firstWordOf(origin), origin.topic());
        List<String> usual = Phrases.commonest(origins, kind);
        List<Origin> typical = new ArrayList<>(origins);
        typical.removeIf(origin -> !kind.apply(origin).equals(usual));
        Collections.reverse(typical);
        return typical;
    }

    /** Returns null if no name matches, as for a number that is too long for its wildcard. */
    private static ClientName nameOf(List<Origin> origins, Verdict before) {
        if (before != null && shareOf(before.leak.name(), origins) >= LeakName.MOST) {
            return before.leak.name();
        }
        ClientName name = LeakName.of(origins);
        return origins.stream().anyMatch(origin -> name.matches(origin.id())) ? name : null;
    }

    private static double shareOf(ClientName name, List<Origin> origins) {
        return name == null
                ? 0
                : (double) origins.stream()
                                .filter(origin -> name.matches(origin.id()))
                                .count()
                        / origins.size();
    }

    /** Names the clients that have this name, and are not the leak's own. */
    private String othersWith(ClientName name, Key key, Evidence evidence, List<Origin> ofLeak) {
        Origin any = ofLeak.get(0);
        List<Origin> others = Stream.of(false, true)
                .<Key>map(isTransactional -> key instanceof OfUser
                        ? new OfUser(any.user(), any.shape(), isTransactional)
                        : new OfAllUsers(any.shape(), isTransactional))
                .map(applications::get)
                .filter(application -> application != null)
                .flatMap(application -> application.residents.producers().stream())
                .filter(producer -> name.matches(producer.origin.id()))
                .filter(producer ->
                        !evidence.isCause().test(producer) || ofLeak.stream().noneMatch(producer.origin::isLike))
                .map(producer -> producer.origin)
                .toList();
        return Phrases.applications(others);
    }

    /**
     * Publishes the verdicts. A leak that no quota holds comes first, and then the largest. The
     * first keeps its place until another is twice as large, so that two do not take turns.
     */
    void publish() {
        List<Key> keys = verdicts.keySet().stream()
                .sorted(Comparator.comparing((Key key) -> verdicts.get(key).leak.isHeld(quotas))
                        .thenComparingLong(key -> -verdicts.get(key).count * (key.equals(first) ? 2 : 1)))
                .toList();
        first = keys.isEmpty() ? null : keys.get(0);
        leaks = keys.stream().map(key -> verdicts.get(key).leak).toList();
    }
}
