package io.tollgate.kafka.admit;

import io.tollgate.Principal;
import io.tollgate.Tollgate;
import io.tollgate.kafka.clients.NewProducers;
import io.tollgate.kafka.config.Account;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.report.Beans;
import io.tollgate.kafka.report.Context;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * The users that the engine holds: each one's principal, looked up without allocation, and its
 * MBean.
 *
 * <p>Bounded: a user stays only as long as the engine holds it ({@link #sweep}), and there are
 * never more than the engine may hold.
 */
final class Users {
    private record User(Principal principal, LongAdder delayed) {}

    private final LongSupplier clock;
    private final Tollgate engine;
    private final Beans beans;
    /** The engine has up to twice {@code max.users}: those with a quota of their own are extra. */
    private final int maxUsers;

    private final NewProducers clients;
    private final ConcurrentHashMap<String, User> users = new ConcurrentHashMap<>();
    private final AtomicBoolean hasWarnedOfAddresses = new AtomicBoolean();

    Users(Context context, Tollgate engine, NewProducers clients) {
        this.clock = context.clock();
        this.engine = engine;
        this.beans = context.beans();
        this.maxUsers = 2 * context.settings().maxUsers();
        this.clients = clients;
    }

    /** Returns the principal of a user that the engine holds, or null. */
    Principal kept(String name) {
        User user = users.get(name);
        return user != null ? user.principal() : null;
    }

    /** Returns the principal of any user. */
    Principal principal(String name, long nowMs) {
        Principal kept = kept(name);
        if (kept != null) {
            return kept;
        }
        // Kafka's own quotas, too, know a user by the UTF-8 of its name.
        return engine.intern(new String(name.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8), nowMs);
    }

    /** The engine's decisions do not show that it ignored an address, so the guard polls this. */
    void warnIfAddressesAreIgnored() {
        if (engine.ignoredSources() > 0 && !hasWarnedOfAddresses.getAndSet(true)) {
            AgentLog.warn("Tollgate has no room for the addresses of some users, so one client can use up the quota"
                    + " of such a user. Raise " + Setting.MAX_MEMORY.key + ". Further times are only counted"
                    + " (JMX kafka.server:type=ProducerIds, attribute IgnoredAddresses)");
        }
    }

    /** Keeps a user that has a place in the engine, and registers its MBean. */
    void keep(String name, Principal principal) {
        if (!users.containsKey(name)) {
            add(name, new User(principal, new LongAdder()));
        }
    }

    private synchronized void add(String name, User user) {
        // The engine may have room when this map is full: it drops a user before sweep() does.
        if (users.size() < maxUsers && users.putIfAbsent(name, user) == null) {
            beans.add(
                    name,
                    () -> engine.stats(user.principal(), clock.getAsLong()),
                    user.delayed()::sum,
                    () -> clients.describe(Account.ofUser(name), clock.getAsLong()));
        }
    }

    /** A request of the user waited for a token and then passed. */
    void countDelayed(String name) {
        User user = users.get(name);
        if (user != null) {
            user.delayed().increment();
        }
    }

    /** Removes the users that the engine has dropped. */
    synchronized void sweep() {
        users.forEach((name, user) -> {
            if (!engine.hasPlace(user.principal())) {
                users.remove(name);
                beans.remove(name);
            }
        });
    }

    int size() {
        return users.size();
    }
}
