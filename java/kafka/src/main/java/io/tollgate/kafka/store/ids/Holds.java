package io.tollgate.kafka.store.ids;

import java.lang.ref.WeakReference;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The transactional ID that each thread has looked up last. Kafka takes an ID's lock only some time
 * after the lookup, but before that thread's next lookup. So an ID that no thread <i>holds</i> here
 * is in no request's hands.
 */
public final class Holds {
    /** One thread's ID. The reference is weak, because Kafka drops a map without a word. */
    record Hold(WeakReference<IdMap> map, String name) {}

    private final Map<Thread, Hold> byThread = new ConcurrentHashMap<>();
    /** The holds at the latest {@link #releaseUnchanged}, which only one thread calls. */
    private List<Hold> earlier = List.of();

    /** Replaces the current thread's hold, and returns the one before or null. */
    Hold replace(Hold hold) {
        return byThread.put(Thread.currentThread(), hold);
    }

    boolean isHeld(String name) {
        for (Hold hold : byThread.values()) {
            if (hold.name.equals(name)) {
                return true;
            }
        }
        return false;
    }

    public void releaseEndedThreads() {
        byThread.keySet().removeIf(thread -> !thread.isAlive());
    }

    /** Releases the holds that were there at the last call, for tests that want each ID packed. */
    public void releaseUnchanged() {
        byThread.values().removeIf(hold -> earlier.stream().anyMatch(old -> old == hold));
        earlier = List.copyOf(byThread.values());
    }
}
