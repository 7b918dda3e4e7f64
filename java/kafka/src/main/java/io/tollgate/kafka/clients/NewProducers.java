package io.tollgate.kafka.clients;

import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.clients.Application.Key;
import io.tollgate.kafka.clients.Application.OfAccount;
import io.tollgate.kafka.clients.Application.OfAllUsers;
import io.tollgate.kafka.clients.Application.OfUser;
import io.tollgate.kafka.config.Account;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.jvm.GuardedBy;
import io.tollgate.kafka.jvm.Jvm;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The new producers of one broker's clients: who uses each quota, and who leaks.
 *
 * <p>A producer that is refused and comes again counts once, unless {@value #REMEMBERED_REFUSALS}
 * others were refused in between. {@link #use} and {@link #leaks} take no lock. The other methods
 * take one, and ask {@link LiveQuotas} while they hold it.
 */
public final class NewProducers {
    private static final int REMEMBERED_REFUSALS = 8_192;
    /** A flood is judged at each so many producers, so that it is named before the next tick. */
    private static final int JUDGE_EVERY = 100;

    /** The age at which most producers that are in use have written again. */
    private static final long OLDER_MS = 60_000;

    private final FollowedProducers followed;
    private final Applications applications;
    private final Judge judge;
    private final LiveQuotas quotas;
    /** The producers that will come again, the latest last. */
    @GuardedBy("this")
    private final Set<Long> refused = new LinkedHashSet<>();

    public NewProducers(Jvm jvm, LiveQuotas quotas) {
        long secret = jvm.secret();
        this.followed = new FollowedProducers(secret);
        this.applications = new Applications(followed, secret);
        this.quotas = quotas;
        this.judge = new Judge(applications, quotas, jvm.windowMs());
    }

    /**
     * Counts a new producer.
     *
     * @param key its producer ID, or the key of its transactional ID
     * @return whether that has shown a new leak
     */
    public boolean add(Account account, String user, Client client, long key, boolean isRefused, long nowMs) {
        return add(account, Origin.of(user, client), key, isRefused, nowMs);
    }

    private synchronized boolean add(Account account, Origin origin, long key, boolean isRefused, long nowMs) {
        boolean isNew = isNew(origin.user(), key, isRefused);
        OfUser own = OfUser.of(origin);
        Producer producer = new Producer(origin, applications.get(own) == null, key, nowMs);
        boolean hasNewLeak = false;
        for (Key group : List.of(own, OfAllUsers.of(origin), new OfAccount(account))) {
            applications.update(group, origin, application -> {
                if (isRefused) {
                    application.refusedMs = nowMs;
                }
                if (isNew) {
                    application.add(producer, nowMs);
                }
            });
            hasNewLeak |= isNew && isDue(group) && judge.judge(group, false, nowMs);
        }
        if (hasNewLeak) {
            judge.publish(nowMs);
        }
        return hasNewLeak;
    }

    private boolean isNew(String user, long key, boolean isRefused) {
        Long ofUser = key ^ (long) user.hashCode() << Integer.SIZE;
        boolean isNew = !refused.remove(ofUser);
        if (isRefused) {
            refused.add(ofUser);
        }
        if (refused.size() > REMEMBERED_REFUSALS) {
            refused.remove(refused.iterator().next());
        }
        return isNew;
    }

    /** Beyond twice the size of a flood, the ticks are enough. */
    private boolean isDue(Key group) {
        Application application = applications.get(group);
        long count = application == null ? 0 : application.sample.count();
        return count >= Evidence.FLOOD
                && count <= 2 * Evidence.FLOOD
                && count % JUDGE_EVERY == 0
                && !judge.names(group);
    }

    /** Notes the client of a producer that the broker had before its restart, or as a follower. */
    public void addOld(String user, Client client, long producerId, long nowMs) {
        addOld(new Producer(Origin.of(user, client), false, producerId, nowMs), nowMs);
    }

    private synchronized void addOld(Producer producer, long nowMs) {
        for (Key group : List.of(OfUser.of(producer.origin), OfAllUsers.of(producer.origin))) {
            applications.update(group, producer.origin, application -> application.residents.add(producer, nowMs));
        }
    }

    /** Notes a request of any producer. It allocates nothing. */
    public void use(long producerId, long nowMs) {
        followed.use(producerId, nowMs);
    }

    /** Notes which producer ID a new transactional ID has got. */
    public synchronized void identify(long key, long producerId) {
        followed.rename(key, producerId);
    }

    /**
     * Renews the verdicts. Call it every few seconds.
     *
     * @param isShortOfHeap whether even a slow leak matters now
     */
    public void judge(boolean isShortOfHeap, long nowMs) {
        List<Key> suspects;
        synchronized (this) {
            suspects = judge.suspects(nowMs);
        }
        for (Key suspect : suspects) {
            // New producers wait only for one application's verdict.
            synchronized (this) {
                judge.judge(suspect, isShortOfHeap, nowMs);
            }
        }
        synchronized (this) {
            judge.publish(nowMs);
        }
    }

    /** Returns the leaks, the most urgent first. */
    public List<Leak> leaks() {
        return judge.leaks();
    }

    /** Whether a leak pays from this user's quota. A leak with many users counts for each user. */
    public boolean hasLeak(String user) {
        return leaks().stream()
                .filter(leak -> leak.user() == null || leak.user().equals(user))
                .anyMatch(leak -> quotas.accountOf(user, leak.example().id()).isOfUser());
    }

    /**
     * Whether an account's clients have abandoned most of their producers, apart from the newest.
     * A low quota can slow a leak so much that it gets no verdict.
     */
    public synchronized boolean abandonsMost(Account account, long nowMs) {
        Application application = applications.get(new OfAccount(account));
        List<Producer> older = application == null
                ? List.of()
                : Sample.producersOf(application.sample.periods(), producer -> producer.ageMs(nowMs) >= OLDER_MS);
        return 2
                        * older.stream()
                                .filter(producer -> producer.isAbandoned(nowMs))
                                .count()
                > older.size();
    }

    /** Returns who has brought an account's new producers lately, or "" if nobody has. */
    public synchronized String describe(Account account, long nowMs) {
        Application application = applications.get(new OfAccount(account));
        if (application == null) {
            return "";
        }
        application.sample.expire(nowMs);
        return Phrases.shares(application.sample, nowMs);
    }

    /** Returns how many applications have lost their counts for lack of memory. */
    public synchronized long evicted() {
        return applications.evicted();
    }

    /** Frees the memory of clients that are gone. */
    public synchronized void sweep(long nowMs) {
        applications.expire(nowMs);
    }
}
