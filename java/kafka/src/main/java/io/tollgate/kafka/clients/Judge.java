package io.tollgate.kafka.clients;

import io.tollgate.kafka.clients.Application.Key;
import io.tollgate.kafka.clients.Application.OfAccount;
import io.tollgate.kafka.clients.Application.OfAllUsers;
import io.tollgate.kafka.clients.Application.OfUser;
import io.tollgate.kafka.config.LiveQuotas;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides who leaks. A verdict needs {@link Evidence}. It lasts until the leak has paused for a
 * while, or until its producers turn out to be in use. A leak that the broker refuses brings few
 * producers, so each refusal prolongs the verdict. Only {@link #leaks} is thread-safe.
 */
final class Judge {
    /** How often an application is examined within the pause that ends a verdict. */
    private static final int EXAMINATIONS = 30;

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
                .map(evidence -> Verdict.of(key, evidence, isHeld, before, applications))
                .orElse(before == null || before.isRefuted(nowMs) ? null : before);
        if (verdict != null && lasts(verdict, application, nowMs)) {
            verdicts.put(key, verdict);
        } else if (before != null) {
            application.forgetCounts();
        }
        return names(key);
    }

    private boolean lasts(Verdict verdict, Application application, long nowMs) {
        return nowMs - verdict.lastMs() < pauseMs
                || application.refusedMs != null && nowMs - application.refusedMs < pauseMs;
    }

    /** It looks first at the producers that no quota holds, because those still need a stop. */
    private Optional<Evidence> findEvidence(
            Application application, Predicate<Origin> isHeld, int perPeriod, long nowMs) {
        if (!Evidence.isPossible(application, perPeriod)) {
            return Optional.empty();
        }
        application.nextExaminationMs = nowMs + pauseMs / EXAMINATIONS;
        Predicate<Producer> counts = new WiderGroups(this::names).leftOverIn(application);
        Predicate<Producer> isFree = producer -> !isHeld.test(producer.origin);
        return Evidence.against(application, counts, perPeriod, nowMs)
                .map(ofAll -> Evidence.against(application, counts.and(isFree), perPeriod, nowMs)
                        .filter(ofFree -> nowMs - ofFree.lastMs() < pauseMs)
                        .orElse(ofAll));
    }

    /** Returns the test whether a quota holds a client. It asks only once for each user and ID. */
    private Predicate<Origin> heldAmong(Key key) {
        Map<List<String>, Boolean> answers = new HashMap<>();
        return origin -> answers.computeIfAbsent(
                List.of(origin.user(), origin.id()), any -> Leak.isHeld(quotas, origin, key instanceof OfAllUsers));
    }

    /**
     * Publishes the verdicts. A leak that no quota holds comes first, then one that still runs, and
     * then the largest. The first keeps its place until another is twice as large, so that two do
     * not take turns.
     */
    void publish(long nowMs) {
        List<Key> keys = verdicts.keySet().stream()
                .sorted(Comparator.comparing(
                                (Key key) -> verdicts.get(key).leak().isHeld(quotas))
                        .thenComparing(key -> nowMs - verdicts.get(key).lastMs() > pauseMs / 3)
                        .thenComparingLong(key -> -verdicts.get(key).count() * (key.equals(first) ? 2 : 1)))
                .toList();
        first = keys.isEmpty() ? null : keys.get(0);
        leaks = keys.stream().map(key -> verdicts.get(key).leak()).toList();
    }
}
