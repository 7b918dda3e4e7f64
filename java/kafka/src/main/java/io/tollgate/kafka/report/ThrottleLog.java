package io.tollgate.kafka.report;

import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.clients.NewProducers;
import io.tollgate.kafka.clients.WaitingClients;
import io.tollgate.kafka.config.Account;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.CurrentMode;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.log.Faults;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * Writes who is throttled into the broker's log. A user's first throttled request is logged at
 * once, and after that at most one line per minute. The line has the number of requests since the
 * last one, the quota, who uses it, the {@link WaitingClients}, and what to do.
 * Clients with a quota of their own count as one more user here.
 *
 * <p>Bounds: each minute at most {@value #LINES} users get a line, those with the most requests
 * first, and one more line sums up the others. It keeps as many users as may have a quota, and only
 * counts the requests of further ones.
 *
 * <p>{@link #add} can be called by any number of threads. {@link #tick} is for one thread.
 * Neither throws, because the request has already been answered.
 */
public final class ThrottleLog {
    public static final int LINES = 20;
    static final long MINUTE_MS = 60_000;
    /** How often {@link #tick} is called, and so how much later than a minute a line may come. */
    public static final long TICK_MS = 5_000;

    /**
     * A user that was throttled recently. It is removed when it has no unlogged requests and its
     * minute is over. A thread may have found it just before, and then gets false from
     * {@link #count}, so that no request is lost or logged twice.
     */
    private static final class User {
        private static final long REMOVED = Long.MIN_VALUE;

        private final Account account;
        /** Requests that are in no line yet, or {@link #REMOVED}. */
        private final AtomicLong unlogged = new AtomicLong(1);

        private final AtomicLong nextLineMs;
        /** Since when the unlogged requests were counted. */
        private volatile long sinceMs;
        /** The quota at that time. */
        private volatile LiveQuotas.InForce quota;

        User(Account account, long nowMs, LiveQuotas.InForce quota) {
            this.account = account;
            nextLineMs = new AtomicLong(nowMs);
            sinceMs = nowMs;
            this.quota = quota;
        }

        /** @return false if the user was removed; the request is not counted here then */
        boolean count() {
            return unlogged.incrementAndGet() > 0;
        }

        boolean mayHaveLine(long nowMs) {
            return nextLineMs.get() <= nowMs;
        }

        /** @return true for one caller per minute */
        boolean claimLine(long nowMs) {
            long from = nextLineMs.get();
            return from <= nowMs && nextLineMs.compareAndSet(from, nowMs + MINUTE_MS);
        }

        /** @return the requests that the caller now logs; none if the user was removed meanwhile */
        long takeUnlogged(long nowMs) {
            sinceMs = nowMs;
            return Math.max(0, unlogged.getAndUpdate(requests -> Math.min(requests, 0)));
        }

        /** @return false if there are unlogged requests */
        boolean remove() {
            return unlogged.compareAndSet(0, REMOVED);
        }
    }

    private final CurrentMode mode;
    private final LiveQuotas quotas;
    private final NewProducers clients;
    private final QuotaCommand raise;
    private final Faults faults;
    private final int maxUsers;
    private final WaitingClients waiting = new WaitingClients();
    private final Map<String, User> users = new ConcurrentHashMap<>();
    /** Unlogged requests of users that are not in the map. */
    private final AtomicLong othersUnlogged = new AtomicLong();
    /** The engine's counter also has those that the mode lets pass. */
    private final AtomicLong refused = new AtomicLong();

    private final AtomicInteger linesLeft = new AtomicInteger(LINES);
    private long minuteEndsMs = MINUTE_MS;

    /** In the modes pack and observe nobody is throttled, and the lines say who would have been. */
    public ThrottleLog(Context context, LiveQuotas quotas, NewProducers clients, QuotaCommand raise) {
        this.mode = context.mode();
        this.quotas = quotas;
        this.clients = clients;
        this.raise = raise;
        this.faults = context.faults();
        this.maxUsers = context.settings().maxUsers();
        context.beans().attribute("DroppedClientCounts", () -> clients.evicted() + waiting.evicted());
        context.beans().attribute("RefusedForQuota", refused::get);
    }

    /** A request of the user was throttled, or would have been. */
    public void add(Account account, Client client, long nowMs) {
        if (mode.allows(Capability.THROTTLE)) {
            refused.incrementAndGet();
        }
        try {
            waiting.add(account, client);
        } catch (Throwable e) {
            faults.add(e);
        }
        add(account, nowMs);
    }

    void add(Account account, long nowMs) {
        try {
            User known = users.get(account.name());
            if (known == null || !known.count()) {
                addFirst(account, nowMs);
            }
        } catch (Throwable e) {
            faults.add(e);
        }
    }

    private void addFirst(Account account, long nowMs) {
        String userName = account.name();
        if (users.size() >= maxUsers) {
            othersUnlogged.incrementAndGet();
            return;
        }
        User added = new User(account, nowMs, quotas.of(account));
        User other;
        while ((other = users.putIfAbsent(userName, added)) != null) {
            if (other.count()) {
                return;
            }
            // Marked as removed, and about to leave the map.
            users.remove(userName, other);
        }
        if (takeLine() && added.claimLine(nowMs)) {
            log(added, nowMs);
        }
    }

    /** Writes the lines that are due, and removes users that are no longer throttled. */
    public void tick(long nowMs) {
        try {
            boolean minuteOver = nowMs >= minuteEndsMs;
            if (minuteOver) {
                minuteEndsMs = nowMs + MINUTE_MS;
                linesLeft.set(LINES);
            }
            long others = 0;
            long othersRequests = othersUnlogged.getAndSet(0);
            boolean hasUncountedUsers = othersRequests > 0;
            for (Map.Entry<String, User> entry : due(nowMs)) {
                User user = entry.getValue();
                if (user.remove()) {
                    users.remove(entry.getKey(), user);
                } else if (takeLine()) {
                    if (user.claimLine(nowMs)) {
                        log(user, nowMs);
                    }
                } else if (minuteOver) {
                    others++;
                    othersRequests += user.takeUnlogged(nowMs);
                }
            }
            if (minuteOver) {
                waiting.retain(account -> users.containsKey(account.name()));
                logOthers(others, hasUncountedUsers, othersRequests);
            } else {
                othersUnlogged.addAndGet(othersRequests);
            }
        } catch (Throwable e) {
            faults.add(e);
        }
    }

    /** The users that were throttled within the last minute or two, and have no leak. */
    public Stream<String> recentUsers() {
        return users.values().stream()
                .map(user -> user.account)
                .filter(Account::isOfUser)
                .map(Account::user)
                .filter(user -> !clients.hasLeak(user));
    }

    /** Users in the map. */
    int size() {
        return users.size();
    }

    /** The users that may have a line, those with the most requests first. */
    private List<Map.Entry<String, User>> due(long nowMs) {
        record Due(Map.Entry<String, User> entry, long unlogged) {}
        List<Due> due = new ArrayList<>();
        users.entrySet().forEach(entry -> {
            if (entry.getValue().mayHaveLine(nowMs)) {
                // Read once, because it changes while this is sorted.
                due.add(new Due(entry, entry.getValue().unlogged.get()));
            }
        });
        due.sort(Comparator.comparingLong(Due::unlogged).reversed());
        return due.stream().map(Due::entry).toList();
    }

    private boolean takeLine() {
        return linesLeft.get() > 0 && linesLeft.getAndDecrement() > 0;
    }

    private void log(User user, long nowMs) {
        // Another thread may have a later time.
        long overMs = Math.max(0, nowMs - user.sinceMs);
        long requests = user.takeUnlogged(nowMs);
        if (requests == 0) {
            // Another thread has just logged them.
            return;
        }
        LiveQuotas.InForce quota = quotas.of(user.account);
        boolean isChanged = !quota.equals(user.quota);
        user.quota = quota;
        String counted =
                requests == 1 ? " (1 request)" : " (" + requests + " requests in " + (overMs + 999) / 1_000 + " s)";
        String who = clients.describe(user.account, nowMs);
        String tried = who.isEmpty() ? "" : ". It tried " + who;
        String waiters = waiting.take(user.account);
        if (!waiters.isEmpty() && !who.endsWith("100 % from " + waiters)) {
            tried += (mode.allows(Capability.THROTTLE) ? ". Waiting: " : ". Would wait: ") + waiters;
        }
        if (Double.isNaN(quota.perHour())) {
            write(user.account + counted + tried + ". Meanwhile its quota was removed");
            return;
        }
        String terms = AgentLog.plain(quota.perHour()) + " new producer IDs per hour (" + quota.from() + ")";
        if (isChanged) {
            // Perhaps nobody exceeds the new quota, so it would be wrong to name that one.
            write(user.account + counted + tried + ". Meanwhile its quota was changed to " + terms);
        } else {
            write(user.account + counted + ". It exceeded its quota of " + terms + tried
                    + ". Let the client reuse producers and transactional IDs. "
                    + adviceOn(user.account, quota, nowMs));
        }
    }

    /** A client ID's quota is the stop of a leak, so no line offers to raise one. */
    private String adviceOn(Account account, LiveQuotas.InForce quota, long nowMs) {
        if (!account.isOfUser()) {
            return "Keep this quota for as long as the client leaks";
        }
        if (clients.hasLeak(account.user())) {
            return "Keep this quota, because a client leaks. Search this log for 'Tollgate sees' to find it";
        }
        if (clients.abandonsMost(account, nowMs)) {
            return "Keep this quota for now, because most of those producers have not written again";
        }
        return "Only if it does so already, "
                + (quotas.isAvailable()
                        ? "raise the quota" + raise.toRaise(account, quota.perHour())
                        : "raise " + Setting.RATE.key + " with kafka-configs.sh --entity-type brokers");
    }

    private void logOthers(long users, boolean hasUncountedUsers, long requests) {
        if (requests > 0) {
            String whom = hasUncountedUsers
                    ? "at least " + (users + 1) + " more users"
                    : users == 1 ? "1 more user" : users + " more users";
            String counted = requests == 1 ? "1 request" : requests + " requests";
            write(whom + " (" + counted + " in the last minute)");
        }
    }

    /** Not a warning in the other modes, because nobody is throttled then. */
    private void write(String whom) {
        if (mode.allows(Capability.THROTTLE)) {
            AgentLog.warn("Tollgate throttled " + whom);
        } else {
            AgentLog.info(mode.get().would() + " have throttled " + whom);
        }
    }
}
