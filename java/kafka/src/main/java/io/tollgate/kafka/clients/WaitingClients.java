package io.tollgate.kafka.clients;

import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.config.Account;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The clients of each account that were refused since its last line in the log. They are often
 * others than those that use the quota, and they are the applications that stand still. So each
 * shape of ID has its place, however small its share is.
 *
 * <p>Bounded: {@value #MAX_BYTES} bytes. Beyond that, the account goes whose last refusal is
 * oldest.
 */
public final class WaitingClients {
    static final int MAX_BYTES = 2 << 20;
    private static final int LISTED = 8;
    /** One more than a phrase lists, so that it can say "and others". */
    private static final int ADDRESSES = 4;

    /** The waiting clients of each account, by the shapes of their IDs. */
    private final Map<Account, Map<String, List<Origin>>> accounts = new LinkedHashMap<>(16, 0.75f, true);

    private long bytes;
    private long evicted;

    public void add(Account account, Client client) {
        add(account, Origin.of(account.name(), client));
    }

    private synchronized void add(Account account, Origin origin) {
        Map<String, List<Origin>> shapes = accounts.computeIfAbsent(account, any -> new LinkedHashMap<>(2));
        if (shapes.size() > LISTED && !shapes.containsKey(origin.shape())) {
            return;
        }
        List<Origin> origins = shapes.computeIfAbsent(origin.shape(), any -> new ArrayList<>(1));
        if (origins.size() < ADDRESSES
                && origins.stream().noneMatch(other -> other.address().equals(origin.address()))) {
            origins.add(origin);
            bytes += bytesOf(origin);
        }
        while (bytes > MAX_BYTES) {
            remove(accounts.keySet().iterator().next());
            evicted++;
        }
    }

    /** The maps around an origin take at most as much as it does. */
    private static long bytesOf(Origin origin) {
        return 2 * origin.bytes();
    }

    private List<List<Origin>> remove(Account account) {
        Map<String, List<Origin>> shapes = accounts.remove(account);
        List<List<Origin>> all = shapes == null ? List.of() : List.copyOf(shapes.values());
        all.forEach(origins -> origins.forEach(origin -> bytes -= bytesOf(origin)));
        return all;
    }

    /** Names the account's waiting clients, and begins anew. Returns "" if none has waited. */
    public synchronized String take(Account account) {
        return Phrases.list(remove(account).stream().map(Phrases::clients).toList(), LISTED, "; ");
    }

    public synchronized void retain(Predicate<Account> isThrottled) {
        List.copyOf(accounts.keySet()).stream().filter(isThrottled.negate()).forEach(this::remove);
    }

    /** Returns how many accounts have lost their clients for lack of memory. */
    public synchronized long evicted() {
        return evicted;
    }
}
