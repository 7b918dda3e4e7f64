package io.tollgate.kafka.clients;

import io.tollgate.kafka.clients.Application.Key;
import io.tollgate.kafka.clients.Application.OfAllUsers;
import io.tollgate.kafka.clients.Application.OfUser;
import io.tollgate.kafka.clients.Sample.Period;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Decides which producers count against a group that is wider than one user's shape of ID. Such a
 * group may leak only through many narrower ones, because its verdict says less, or hits more.
 *
 * @param isNamed whether a group has a verdict of its own
 */
record WiderGroups(Predicate<Key> isNamed) {
    /** The share of a wider group up to which a narrower one is always just a part of its leak. */
    private static final double SMALL_SHARE = 0.1;
    /** The share above which it never is. */
    private static final double LARGEST_SHARE = 2.0 / 3;

    /** Returns the test for the producers of a group that no narrower group explains. */
    Predicate<Producer> leftOverIn(Application application) {
        if (application.key instanceof OfUser) {
            return producer -> true;
        }
        Set<Producer> leftOver = new LinkedHashSet<>();
        for (Period period : application.sample.periods()) {
            Map<OfUser, List<Producer>> narrower = period.producers.stream()
                    .collect(Collectors.groupingBy(
                            producer -> OfUser.of(producer.origin), LinkedHashMap::new, Collectors.toList()));
            narrower.forEach((key, producers) -> {
                if (!isNamed.test(key)
                        && isSmall((double) producers.size() / period.producers.size(), period, application.key)) {
                    leftOver.addAll(producers);
                }
            });
        }
        Predicate<Producer> isLeftOver = leftOver::contains;
        if (application.key instanceof OfAllUsers) {
            return isLeftOver;
        }
        // Many small jobs are no leak. IDs with random letters begin alike, or never come again.
        String word = leftOver.isEmpty()
                ? ""
                : Phrases.commonest(Phrases.originsOf(List.copyOf(leftOver)), Origin::firstWord);
        return isLeftOver
                .and(producer -> !isNamed.test(OfAllUsers.of(producer.origin)))
                .and(producer -> producer.isFirstOfShape
                        || !word.isEmpty() && producer.origin.firstWord().equals(word));
    }

    /** Whether a narrower group with this share of a period is too small to be the whole leak. */
    private static boolean isSmall(double share, Period period, Key wider) {
        // A few users can share a leak, each too slowly for a verdict of its own.
        boolean isSlow = share <= LARGEST_SHARE && share * period.count < 1.5 * Evidence.PER_PERIOD;
        return share <= SMALL_SHARE || wider instanceof OfAllUsers && isSlow;
    }
}
