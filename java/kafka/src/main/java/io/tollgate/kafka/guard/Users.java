package io.tollgate.kafka.guard;

import io.tollgate.Tollgate;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.report.Beans;
import io.tollgate.kafka.report.Context;
import io.tollgate.kafka.report.TopClients;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * The users that the engine holds: each one's engine handle, looked up without allocation, and its
 * MBean.
 *
 * <p>Bounded: a user stays only as long as the engine holds it ({@link #sweep}), and there are
 * never more than the engine may hold. Further users get a new handle for each request. They share
 * it, and it is not theirs to keep.
 */
final class Users {
    private static final class User {
        private volatile int handle;
        private final LongAdder delayed = new LongAdder();

        User(int handle) {
            this.handle = handle;
        }
    }

    private final LongSupplier clock;
    private final Tollgate engine;
    private final Beans beans;
    private final int maxUsers;
    private final TopClients clients;
    private final ConcurrentHashMap<String, User> users = new ConcurrentHashMap<>();
    private final AtomicBoolean hasWarned = new AtomicBoolean();
    private final AtomicBoolean hasWarnedOfAddresses = new AtomicBoolean();

    Users(Context context, Tollgate engine, TopClients clients) {
        this.clock = context.clock();
        this.engine = engine;
        this.beans = context.beans();
        this.maxUsers = context.settings().maxUsers();
        this.clients = clients;
    }

    int handle(String name, long nowMs) {
        User user = users.get(name);
        return user != null ? user.handle : intern(name, nowMs);
    }

    /** The user's new handle, after the engine called the last one stale. */
    int intern(String name, long nowMs) {
        int handle = engine.intern(name, nowMs);
        if (handle != Tollgate.OVERFLOW) {
            keep(name, handle);
        } else if (!hasWarned.getAndSet(true)) {
            AgentLog.warn("Tollgate has no room for user " + name
                    + ", so the user has no quota for now, like all further ones. Raise "
                    + Setting.MAX_USERS.key + " or " + Setting.MAX_MEMORY.key
                    + ". Further times are only counted (JMX kafka.server:type=ProducerIds,"
                    + " attribute OverflowPrincipals)");
        }
        return handle;
    }

    /** The engine's decisions do not show that it ignored an address, so the guard polls this. */
    void warnIfAddressesAreIgnored() {
        if (engine.ignoredSources() > 0 && !hasWarnedOfAddresses.getAndSet(true)) {
            AgentLog.warn("Tollgate has no room for the addresses of some users, so one client can use up the quota"
                    + " of such a user. Raise " + Setting.MAX_MEMORY.key + ". Further times are only counted"
                    + " (JMX kafka.server:type=ProducerIds, attribute IgnoredAddresses)");
        }
    }

    private synchronized void keep(String name, int handle) {
        User known = users.get(name);
        // The engine may have room when this map is full: it drops a user before sweep() does.
        if (known != null) {
            known.handle = handle;
        } else if (users.size() < maxUsers) {
            User user = new User(handle);
            users.put(name, user);
            beans.add(
                    name,
                    () -> engine.stats(user.handle, clock.getAsLong()),
                    user.delayed::sum,
                    () -> clients.describe(name, clock.getAsLong()));
        }
    }

    /** A request of the user waited for a token and then passed. */
    void countDelayed(String name) {
        User user = users.get(name);
        if (user != null) {
            user.delayed.increment();
        }
    }

    /** Removes the users that the engine has dropped. */
    synchronized void sweep() {
        users.forEach((name, user) -> {
            if (!engine.isLive(user.handle)) {
                users.remove(name);
                beans.remove(name);
            }
        });
    }

    int size() {
        return users.size();
    }
}
