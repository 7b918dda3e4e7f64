package io.tollgate.kafka.report;

import io.tollgate.kafka.clients.Leak;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Keeps an MBean for each leak, so that each gets its own alert. A bean never changes, so no scrape
 * can see one leak twice. Bounded: {@value LeakLog#MAX_LEAKS} beans. Not thread-safe.
 */
public final class LeakBeans {
    private final Beans beans;
    /** The number of each leak's bean, by its {@link Leak#source}. */
    private final Map<String, Long> numbers = new HashMap<>();

    private long lastNumber;

    public LeakBeans(Beans beans) {
        this.beans = beans;
    }

    public void update(List<Leak> leaks) {
        List<String> sources =
                leaks.stream().limit(LeakLog.MAX_LEAKS).map(Leak::source).toList();
        for (String source : List.copyOf(numbers.keySet())) {
            if (!sources.contains(source)) {
                beans.removeLeak(numbers.remove(source));
            }
        }
        for (String source : sources) {
            if (!numbers.containsKey(source)) {
                numbers.put(source, ++lastNumber);
                beans.addLeak(lastNumber, source);
            }
        }
    }
}
