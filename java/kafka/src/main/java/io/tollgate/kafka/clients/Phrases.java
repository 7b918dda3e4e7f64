package io.tollgate.kafka.clients;

import io.tollgate.kafka.clients.Sample.Period;
import io.tollgate.kafka.log.AgentLog;
import java.net.InetAddress;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The phrases with which the log and JMX name clients. A client's own text stays in quotes. */
final class Phrases {
    /** The most addresses or applications in one list. */
    private static final int LISTED = 3;

    private Phrases() {}

    /** Returns the distinct keys of some items, the commonest first. */
    private static <T, K> List<K> ranked(Collection<T> items, Function<T, K> key) {
        return items.stream()
                .collect(Collectors.groupingBy(key, LinkedHashMap::new, Collectors.counting()))
                .entrySet()
                .stream()
                .sorted(Map.Entry.<K, Long>comparingByValue().reversed())
                .map(Map.Entry::getKey)
                .toList();
    }

    static <T, K> K commonest(Collection<T> items, Function<T, K> key) {
        return ranked(items, key).get(0);
    }

    static List<Origin> originsOf(List<Producer> producers) {
        return producers.stream().map(producer -> producer.origin).toList();
    }

    /** Names clients whose IDs have one shape. */
    static String clients(List<Origin> origins) {
        return clients(origins, LeakName.of(origins).name());
    }

    /** Returns a phrase such as {@code 10.0.0.1 client.id "a-{number}" (kgo 1.2) such as "a-7"}. */
    static String clients(List<Origin> origins, String name) {
        String example = commonest(origins, Origin::id);
        String library = commonest(origins, Origin::library);
        List<String> addresses = ranked(origins, Origin::address).stream()
                .limit(LISTED + 1)
                .map(InetAddress::getHostAddress)
                .toList();
        boolean isOneId = origins.stream().allMatch(origin -> origin.id().equals(example));
        return list(addresses, LISTED, ", ")
                + " client.id " + quote(isOneId ? example : name)
                + (library.isEmpty() ? "" : " (" + library + ")")
                + (isOneId || example.equals(name) ? "" : " such as " + quote(example));
    }

    /** Names the clients of each library and topic. */
    static String applications(List<Origin> origins) {
        List<String> names = ranked(origins, origin -> List.of(origin.library(), origin.topic())).stream()
                .map(kind -> clients(origins.stream()
                                .filter(origin -> List.of(origin.library(), origin.topic())
                                        .equals(kind))
                                .toList())
                        + (kind.get(1).isEmpty() ? "" : " in topic " + kind.get(1)))
                .toList();
        return list(names, 2 * LISTED, "; ");
    }

    /**
     * Returns the number of a sample's producers, and the applications that have brought a tenth or
     * more of them. It is empty if there is no producer.
     */
    static String shares(Sample sample, long nowMs) {
        List<Period> periods = sample.periods();
        if (periods.isEmpty()) {
            return "";
        }
        String named = shares(sample, Origin::shape, Phrases::clients);
        if (named.isEmpty()) {
            // IDs with random letters have no shape in common.
            named = shares(
                    sample,
                    Origin::firstWord,
                    origins -> clients(origins, origins.get(0).firstWord() + "*"));
        }
        return sample.count() + " new producer IDs in " + minutes(nowMs - periods.get(0).startMs) + ": "
                + (named.isEmpty() ? "no client stands out" : named);
    }

    /** Names the largest groups of a sample. */
    private static String shares(Sample sample, Function<Origin, String> groupOf, Function<List<Origin>, String> name) {
        Map<String, Double> shares = new LinkedHashMap<>();
        for (Period period : sample.periods()) {
            double share = (double) period.count / period.producers.size() / sample.count();
            period.producers.forEach(producer -> shares.merge(groupOf.apply(producer.origin), share, Double::sum));
        }
        List<Origin> all = originsOf(Sample.producersOf(sample.periods(), producer -> true));
        Map<String, List<Origin>> groups = all.stream().collect(Collectors.groupingBy(groupOf));
        String about = all.size() < sample.count() ? "about " : "";
        return shares.entrySet().stream()
                .filter(group -> Math.round(100 * group.getValue()) >= 10)
                .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
                .limit(LISTED)
                .map(group -> about + Math.round(100 * group.getValue()) + " % from "
                        + name.apply(groups.get(group.getKey())))
                .collect(Collectors.joining("; "));
    }

    static String minutes(long ms) {
        return Math.max(1, (ms + 59_999) / 60_000) + " min";
    }

    static String list(List<String> items, int listed, String separator) {
        String first = items.stream().limit(listed).collect(Collectors.joining(separator));
        return items.size() > listed ? first + " and others" : first;
    }

    static String quote(String id) {
        return '"' + AgentLog.oneLine(id.replace("\\", "\\\\").replace("\"", "\\\"")) + '"';
    }
}
