package io.tollgate.kafka.report;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * A value for each user, within a limit of memory. Beyond it, the users go whose values have not
 * changed for longest. So a user that floods stays, however many others there are. Not thread-safe.
 */
final class RecentUsers<V> {
    /** A place in the map, and a name without its characters. */
    private static final int USER_BYTES = 192;

    private record Sized<V>(V value, long bytes) {}

    private final long mostBytes;
    private final LongAdder dropped;
    /** The latest change last. */
    private final Map<String, Sized<V>> users = new LinkedHashMap<>();

    private long bytes;

    /** @param dropped counts the users that go for lack of memory */
    RecentUsers(long mostBytes, LongAdder dropped) {
        this.mostBytes = mostBytes;
        this.dropped = dropped;
    }

    /** @return null if the user has none */
    V get(String user) {
        Sized<V> sized = users.get(user);
        return sized == null ? null : sized.value;
    }

    Stream<V> values() {
        return users.values().stream().map(Sized::value);
    }

    /** Call it again whenever the value may have grown. */
    void put(String user, V value, long valueBytes) {
        remove(user);
        Sized<V> sized = new Sized<>(value, USER_BYTES + (long) user.length() * Character.BYTES + valueBytes);
        users.put(user, sized);
        bytes += sized.bytes;
        while (bytes > mostBytes) {
            remove(users.keySet().iterator().next());
            dropped.increment();
        }
    }

    /** @return null if the user had none */
    V remove(String user) {
        Sized<V> sized = users.remove(user);
        if (sized == null) {
            return null;
        }
        bytes -= sized.bytes;
        return sized.value;
    }

    void removeIf(BiPredicate<String, V> isGone) {
        users.entrySet().removeIf(user -> isGone.test(user.getKey(), user.getValue().value));
        bytes = users.values().stream().mapToLong(Sized::bytes).sum();
    }
}
