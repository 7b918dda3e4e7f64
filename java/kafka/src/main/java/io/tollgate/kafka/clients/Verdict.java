package io.tollgate.kafka.clients;

import io.tollgate.kafka.clients.Application.Key;
import io.tollgate.kafka.clients.Application.OfAccount;
import io.tollgate.kafka.clients.Application.OfAllUsers;
import io.tollgate.kafka.clients.Application.OfUser;
import io.tollgate.kafka.config.ClientName;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A {@link Leak}, with what the {@link Judge} needs to uphold or end it.
 *
 * @param witnesses some of the leak's producers
 * @param count the estimated number of its producers
 * @param lastMs when it last ran
 */
record Verdict(Leak leak, List<Producer> witnesses, long count, long lastMs) {
    /**
     * Returns the verdict on some evidence. It keeps the earlier name and topic while they fit,
     * because a change raises a new alert.
     *
     * @param before the group's earlier verdict, or null
     */
    static Verdict of(Key key, Evidence evidence, Predicate<Origin> isHeld, Verdict before, Applications applications) {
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
                Phrases.clients(named, Leak.idOf(name, example)),
                "about " + evidence.count() + " producers in "
                        + Phrases.minutes(evidence.lastMs() - evidence.firstMs()),
                name == null ? "" : othersWith(name, key, evidence, named, applications));
        List<Producer> witnesses = producers.stream().limit(Sample.SIZE).toList();
        return new Verdict(leak, witnesses, evidence.count(), evidence.lastMs());
    }

    /**
     * Returns the examples of a leak without a name, the best first. The evidence can include
     * healthy clients that write rarely, but those seldom look like most of it.
     */
    private static List<Origin> typicalOf(List<Origin> origins) {
        Function<Origin, List<String>> kind = origin -> List.of(origin.firstWord(), origin.library(), origin.topic());
        List<String> usual = Phrases.commonest(origins, kind);
        List<Origin> typical = new ArrayList<>(origins);
        typical.removeIf(origin -> !kind.apply(origin).equals(usual));
        Collections.reverse(typical);
        InetAddress busiest = Phrases.commonest(typical, Origin::address);
        typical.sort(Comparator.comparing(origin -> !origin.address().equals(busiest)));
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
        long matching = origins.stream()
                .filter(origin -> name != null && name.matches(origin.id()))
                .count();
        return (double) matching / origins.size();
    }

    /** Names the clients that have this name, and are not the leak's own. */
    private static String othersWith(
            ClientName name, Key key, Evidence evidence, List<Origin> ofLeak, Applications applications) {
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

    /** Whether most of its producers have turned out to be in use. */
    boolean isRefuted(long nowMs) {
        long abandoned = witnesses.stream()
                .filter(producer -> producer.isAbandoned(nowMs))
                .count();
        return 2 * abandoned < witnesses.size();
    }
}
