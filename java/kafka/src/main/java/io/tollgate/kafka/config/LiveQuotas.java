package io.tollgate.kafka.config;

import io.tollgate.Tollgate;
import io.tollgate.kafka.config.ClientQuotas.Users;
import io.tollgate.kafka.log.AgentLog;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.ObjDoubleConsumer;
import java.util.function.Predicate;

/**
 * The quotas under {@value #KEY} in the cluster's metadata. This broker gets each change, and hands
 * it to the engine.
 *
 * <p>The quota of a user is the first one that is set: its own; that of the default user; the
 * broker's {@code producer.id.quota.default.rate}. Without any the user has no limit. The engine
 * decides between a user's own quota and the default, and this class decides what the default is.
 *
 * <p>A quota for a client ID takes its place among those in Kafka's order: see {@link #accountOf}.
 * The engine does not get it from here, because it applies only once such a client comes.
 *
 * <p>A quota may come before the broker has an engine, and is applied when there is one
 * ({@link #attach}). On a broker that runs unguarded nothing is kept, and Kafka logs that it
 * ignores the key ({@link #disable}). A controller gets each change, too, but never has an engine.
 *
 * <p>The broker's metadata thread calls this class, so the lock is never held while something waits
 * for the network or for a client. Bounded: {@code producer.id.quota.max.users} users have a quota
 * of their own. Further ones are under the default until there is room ({@link #retry}). The log
 * has one line when that begins, and a metric has their number.
 */
public final class LiveQuotas {
    /** The name of the quota, like {@code producer_byte_rate}. */
    public static final String KEY = "producer_ids_rate";

    public static final String DOC =
            "An upper bound on the new producer IDs per hour that a user or a client ID may bring to each broker.";

    /** Why an entity with the default client ID is rejected. */
    public static final String NO_DEFAULT_CLIENT = "the default client ID cannot have this quota, because each new"
            + " client ID would get it again. Name a client ID, or set the quota for a user";

    /** Bounds the maps. It is the highest value of {@code producer.id.quota.max.users}. */
    private static final int MAX_USERS = 1_000_000;
    /** Bounds the number of warnings about quotas without effect. */
    private static final int MAX_WARNED = 1_000;

    private enum State {
        /** There is no engine yet, or no longer. */
        PENDING,
        ACTIVE,
        DISABLED
    }

    /**
     * The quota of a user.
     *
     * @param perHour NaN if there is no limit
     * @param from the setting that it comes from, for the log
     */
    public record InForce(double perHour, String from) {}

    private State state = State.PENDING;
    /** By user. With an engine, these are the quotas that the engine has. */
    private final Map<String, Double> quotas = new LinkedHashMap<>();
    /** By user: the quotas for which there was no room. */
    private final Map<String, Double> withoutRoom = new LinkedHashMap<>();
    /** The default user's, or null. */
    private Double defaultQuota;
    /** Those whose quota has no effect, and whom a warning has named. */
    private final Set<String> warned = new HashSet<>();

    private final ClientQuotas clients = new ClientQuotas();
    /** Whether there is any quota for a client ID. If not, requests need not take the lock. */
    private volatile boolean hasClients;

    private Tollgate engine;
    private Settings settings;
    private volatile boolean isAvailable = true;
    private ObjDoubleConsumer<Predicate<String>> raised = (users, perHour) -> {};

    /** @param raised is told whose quota has risen, and the new quota, once the engine has it */
    public synchronized void onRaise(ObjDoubleConsumer<Predicate<String>> raised) {
        this.raised = raised;
    }

    /** For a broker whose quotas are off. Nobody sets one in it. */
    public static LiveQuotas none() {
        LiveQuotas none = new LiveQuotas();
        none.setUnavailable();
        return none;
    }

    /** This broker does not hear of changes: the agent lacks a hook. */
    public void setUnavailable() {
        isAvailable = false;
    }

    /** Whether a quota that is set now has an effect. */
    public boolean isAvailable() {
        return isAvailable;
    }

    /** Applies the quotas to the engine, and from now on each change, too. */
    public synchronized void attach(Tollgate engine, Settings settings) {
        this.engine = engine;
        this.settings = settings;
        state = State.ACTIVE;
        Map<String, Double> pending = new LinkedHashMap<>(quotas);
        quotas.clear();
        pending.forEach(this::put);
        if (defaultQuota != null) {
            applyDefault();
        }
        warnIfOverridden();
    }

    /** The broker's settings have changed, perhaps with the quota of users without another one. */
    public synchronized void change(Settings settings) {
        if (this.settings == null || !this.settings.hasQuotas()) {
            return;
        }
        boolean hasNewRate = !Objects.equals(settings.defaultRate(), this.settings.defaultRate());
        double before = defaultPerHour();
        this.settings = settings;
        if (hasNewRate && defaultQuota == null) {
            applyDefault();
            tellIfRaised(user -> !quotas.containsKey(user), before, defaultPerHour());
        }
    }

    /** Call this before the engine is closed. */
    public synchronized void detach(Tollgate engine) {
        if (this.engine == engine) {
            clear(State.PENDING);
        }
    }

    /** Call this on a broker that runs unguarded. */
    public synchronized void disable() {
        clear(State.DISABLED);
    }

    private void clear(State next) {
        state = next;
        engine = null;
        settings = null;
        defaultQuota = null;
        quotas.clear();
        withoutRoom.clear();
        warned.clear();
        clients.clear();
        hasClients = false;
    }

    public synchronized boolean isDisabled() {
        return state == State.DISABLED;
    }

    /** @param perHour null if the user's own quota was removed */
    public synchronized void set(String user, Double perHour) {
        Double valid = valid(perHour, "user " + user);
        if (state == State.DISABLED) {
            return;
        }
        double before = of(user).perHour();
        if (valid == null) {
            remove(user);
        } else if (!valid.equals(quotas.get(user))) {
            put(user, valid);
        }
        tellIfRaised(user::equals, before, of(user).perHour());
    }

    /** @param perHour null if the default user's quota was removed */
    public synchronized void setDefault(Double perHour) {
        Double valid = valid(perHour, "the default user");
        if (state != State.DISABLED && (valid == null ? defaultQuota != null : !valid.equals(defaultQuota))) {
            double before = defaultPerHour();
            defaultQuota = valid;
            if (engine != null) {
                applyDefault();
                tellIfRaised(user -> !quotas.containsKey(user), before, defaultPerHour());
            }
            warnIfOverridden();
        }
    }

    /** @param perHour null if the quota of this client ID was removed */
    public synchronized void setOfClient(Users users, String clientId, Double perHour) {
        String whose = users.describe(clientId);
        Double valid = valid(perHour, whose);
        if (state == State.DISABLED || Objects.equals(valid, clients.set(users, clientId, valid))) {
            return;
        }
        hasClients = !clients.isEmpty();
        if (engine != null) {
            logChange(
                    valid == null
                            ? "Tollgate quota removed: " + whose + " has no quota of its own (" + KEY + ")"
                            : changed(whose, valid));
        }
        warnIfOverridden();
    }

    private void warnIfOverridden() {
        boolean isOverridden = defaultQuota != null && clients.hasAnyOf(Users.ALL);
        warn(
                "client IDs",
                isOverridden
                        ? "Tollgate ignores " + KEY + " of client IDs without a user: as for Kafka's own quotas, that"
                                + " of the default user comes first. Name the user too, or the default user"
                        : null);
    }

    /**
     * Warns about a quota for the default client ID, which an earlier release has stored.
     *
     * @param perHour null if the quota was removed
     */
    public synchronized void ignore(String entity, Double perHour) {
        warn(entity, perHour == null ? null : "Tollgate ignores " + KEY + " of " + entity + ": " + NO_DEFAULT_CLIENT);
    }

    /**
     * Returns the account of a client. The first quota that is set decides, in Kafka's order: user
     * and client ID, user, default user and client ID, default user, client ID.
     */
    public Account accountOf(String user, String clientId) {
        return hasClients ? findAccount(user, clientId) : Account.ofUser(user);
    }

    private synchronized Account findAccount(String user, String clientId) {
        String name = clients.nameFor(Users.named(user), clientId);
        if (name != null || quotas.containsKey(user)) {
            return new Account(user, name);
        }
        name = clients.nameFor(Users.EACH, clientId);
        if (name != null || defaultQuota != null) {
            return new Account(user, name);
        }
        name = clients.nameFor(Users.ALL, clientId);
        return name != null ? new Account(null, name) : Account.ofUser(user);
    }

    /** Whether a new quota for an account of clients would be the one that applies to a client. */
    public synchronized boolean wouldApply(Account account, String user, String clientId) {
        if (account.user() == null && !isLeftToAllUsers(user, clientId)) {
            return false;
        }
        String rival = clients.nameFor(Users.named(account.user()), clientId);
        return rival == null
                || ClientName.MOST_SPECIFIC_FIRST.compare(ClientName.parse(account.clientId()), ClientName.parse(rival))
                        <= 0;
    }

    /** Whether no quota of a named user or of the default user applies to this client. */
    private boolean isLeftToAllUsers(String user, String clientId) {
        Account account = findAccount(user, clientId);
        return account.user() == null || account.isOfUser() && defaultQuota == null && !quotas.containsKey(user);
    }

    /**
     * Applies the quotas for which there was no room, the oldest first, as long as there is some
     * now.
     */
    public synchronized void retry() {
        for (Iterator<Map.Entry<String, Double>> all = withoutRoom.entrySet().iterator(); all.hasNext(); ) {
            Map.Entry<String, Double> next = all.next();
            if (engine == null || quotas.size() >= settings.maxUsers() || !apply(next.getKey(), next.getValue())) {
                return;
            }
            quotas.put(next.getKey(), next.getValue());
            all.remove();
        }
    }

    /** The user's quota, and where it comes from. */
    public synchronized InForce of(String user) {
        Double perHour = quotas.get(user);
        return perHour != null ? new InForce(perHour, KEY) : new InForce(defaultPerHour(), defaultFrom());
    }

    /** The account's quota. That of a client ID has no limit once it is removed. */
    public synchronized InForce of(Account account) {
        if (account.isOfUser()) {
            return of(account.user());
        }
        Double perHour = clients.get(Users.named(account.user()), account.clientId());
        if (perHour == null && account.user() != null) {
            perHour = clients.get(Users.EACH, account.clientId());
        }
        return new InForce(perHour == null ? Double.NaN : perHour, KEY);
    }

    /** Whether an account of clients has its quota from an entity with the default user. */
    public synchronized boolean isOfDefaultUser(Account account) {
        return clients.get(Users.named(account.user()), account.clientId()) == null;
    }

    /** Users with a quota of their own. */
    public synchronized long users() {
        return quotas.size();
    }

    /** Users whose quota had no room. */
    public synchronized long refused() {
        return withoutRoom.size();
    }

    /** The quota of users without one of their own; NaN if they have no limit. */
    public synchronized double defaultPerHour() {
        Double perHour = resolveDefault();
        return perHour == null ? Double.NaN : perHour;
    }

    private void tellIfRaised(Predicate<String> users, double before, double now) {
        if (engine != null && settings.mode() != Mode.OFF && now > before) {
            raised.accept(users, now);
        }
    }

    private void put(String user, double perHour) {
        boolean hasRoom =
                quotas.containsKey(user) || quotas.size() < (settings == null ? MAX_USERS : settings.maxUsers());
        if (hasRoom && (engine == null || apply(user, perHour))) {
            quotas.put(user, perHour);
            withoutRoom.remove(user);
            return;
        }
        if (withoutRoom.isEmpty()) {
            AgentLog.warn("Tollgate cannot apply " + KEY + " of user " + user
                    + ": too many users have a quota of their own."
                    + " The default quota applies. Raise " + Setting.MAX_USERS.key + " or " + Setting.MAX_MEMORY.key
                    + ". Further users are only counted (JMX kafka.server:type=ProducerIds, attribute RefusedQuotas)");
        }
        if (withoutRoom.size() < MAX_USERS) {
            withoutRoom.put(user, perHour);
        }
    }

    private void remove(String user) {
        withoutRoom.remove(user);
        if (quotas.remove(user) != null && engine != null) {
            engine.clearQuota(user, Clock.nowMs());
            logChange("Tollgate quota removed: the default quota applies to user " + user + " (" + KEY + ")");
            retry();
        }
    }

    /** @return false if the engine has no memory for it; the user is under the default then */
    private boolean apply(String user, double perHour) {
        try {
            engine.setQuota(user, perHour, settings.burst(), Clock.nowMs());
        } catch (IllegalStateException full) {
            // Only a user's first quota needs memory, so there is no earlier one to remove.
            return false;
        }
        logChange(changed("user " + user, perHour));
        return true;
    }

    private static String changed(String whose, double perHour) {
        return "Tollgate quota changed: " + whose + " may use " + AgentLog.plain(perHour)
                + " new producer IDs per hour (" + KEY + ")";
    }

    private Double resolveDefault() {
        return defaultQuota != null || settings == null ? defaultQuota : settings.defaultRate();
    }

    private void applyDefault() {
        Double perHour = resolveDefault();
        if (perHour == null) {
            engine.clearDefaultQuota(Clock.nowMs());
        } else {
            engine.setDefaultQuota(perHour, settings.burst(), Clock.nowMs());
        }
        logChange("Tollgate default quota changed: users without a quota of their own "
                + (perHour == null
                        ? "have no limit"
                        : "may use " + AgentLog.plain(perHour) + " new producer IDs per hour")
                + " (" + defaultFrom() + ")");
    }

    private void logChange(String line) {
        boolean isOff = settings.mode() == Mode.OFF;
        AgentLog.info(isOff ? line + ". This has no effect while " + Setting.MODE.key + " = off" : line);
    }

    private String defaultFrom() {
        return defaultQuota != null ? KEY + " of the default user" : Setting.RATE.key;
    }

    /** Null for an invalid quota. Before Kafka 4.4 the controller lets some of them through. */
    private Double valid(Double perHour, String whose) {
        boolean invalid = perHour != null && !(perHour > 0 && perHour < Double.POSITIVE_INFINITY);
        warn(
                whose,
                invalid
                        ? "Tollgate ignores " + KEY + " = " + perHour + " of " + whose + ": it must be "
                                + Setting.RATE.range()
                        : null);
        return invalid ? null : perHour;
    }

    /** Logs a warning once. @param line null if the reason for it is gone */
    private void warn(String whose, String line) {
        if (line == null) {
            warned.remove(whose);
        } else if (state == State.ACTIVE && warned.size() < MAX_WARNED && warned.add(whose)) {
            AgentLog.warn(line);
        }
    }
}
