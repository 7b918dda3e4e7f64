package io.tollgate.kafka.clients;

import io.tollgate.kafka.config.Account;
import java.util.random.RandomGenerator;

/** What the broker has lately seen of the clients that have one {@link Key}. Not thread-safe. */
final class Application {
    /** The estimated heap bytes of an application without producers, with its key and map entry. */
    private static final int OWN_BYTES = 512;

    /** A group of clients. Each new producer counts for one group of each kind. */
    sealed interface Key {}

    /** The clients of one user whose IDs have one shape. */
    record OfUser(String user, String shape, boolean isTransactional) implements Key {
        static OfUser of(Origin origin) {
            return new OfUser(origin.user(), origin.shape(), origin.isTransactional());
        }
    }

    /** The clients of all users whose IDs have one shape. Some platforms give each pod a user. */
    record OfAllUsers(String shape, boolean isTransactional) implements Key {
        static OfAllUsers of(Origin origin) {
            return new OfAllUsers(origin.shape(), origin.isTransactional());
        }
    }

    /** The clients that pay from one quota, whatever their IDs. Some put random letters there. */
    record OfAccount(Account account) implements Key {}

    final Key key;
    final Sample sample;
    final BusyAddresses busyAddresses = new BusyAddresses();
    final Residents residents;
    /** When the broker last refused one of its new producers, or null. */
    Long refusedMs;
    /** The earliest time at which the {@link Judge} looks at its producers again. */
    long nextExaminationMs = Long.MIN_VALUE;

    private final long keyBytes;

    /** @param first any of its clients, whose texts are as long as those of the key */
    Application(Key key, Origin first, FollowedProducers followed, RandomGenerator random) {
        this.key = key;
        this.keyBytes =
                (long) Character.BYTES * (first.user().length() + first.shape().length());
        this.sample = new Sample(followed, random);
        this.residents = new Residents(followed);
    }

    void add(Producer producer, long nowMs) {
        sample.add(producer, nowMs);
        busyAddresses.add(producer.origin.address(), nowMs);
        if (!(key instanceof OfAccount)) {
            residents.add(producer, nowMs);
        }
    }

    /** Forgets its new producers, so that they never count against it again. */
    void forgetCounts() {
        sample.clear();
        busyAddresses.clear();
    }

    long bytes() {
        return OWN_BYTES + keyBytes + sample.bytes() + busyAddresses.bytes() + residents.bytes();
    }
}
