package io.tollgate.kafka.clients;

import io.tollgate.kafka.clients.Application.Key;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * The {@link Application}s, in a segmented LRU cache of {@value #MAX_BYTES} bytes. An application
 * is <i>on probation</i> until its second producer. So a flood with a new ID or user for each
 * producer evicts no other application that has come back. Not thread-safe.
 */
final class Applications {
    static final int MAX_BYTES = 10 << 20;

    /** Applications with their sizes at their last change, the least recently changed first. */
    private final class Segment {
        private final Map<Application, Long> sizes = new LinkedHashMap<>();
        private final long maxBytes;
        private long bytes;

        Segment(long maxBytes) {
            this.maxBytes = maxBytes;
        }

        void add(Application application) {
            sizes.put(application, application.bytes());
            bytes += application.bytes();
            while (bytes > maxBytes) {
                delete(sizes.keySet().iterator().next());
                evicted++;
            }
        }

        void remove(Application application) {
            Long size = sizes.remove(application);
            bytes -= size == null ? 0 : size;
        }

        /** Notes that an application has shrunk, and keeps its place. */
        void resize(Application application) {
            Long size = sizes.replace(application, application.bytes());
            bytes += size == null ? 0 : application.bytes() - size;
        }
    }

    private final FollowedProducers followed;
    private final RandomGenerator random;
    private final Map<Key, Application> byKey = new LinkedHashMap<>();
    private final Segment probation = new Segment(MAX_BYTES / 4);
    private final Segment main = new Segment(MAX_BYTES - MAX_BYTES / 4);
    private long evicted;

    Applications(FollowedProducers followed, long seed) {
        this.followed = followed;
        this.random = new SplittableRandom(seed);
    }

    /** Returns the application with this key, or null. */
    Application get(Key key) {
        return byKey.get(key);
    }

    /** Changes the application of a client, which it creates if necessary. */
    void update(Key key, Origin origin, Consumer<Application> change) {
        Segment segment = byKey.containsKey(key) ? main : probation;
        Application application = byKey.computeIfAbsent(key, any -> new Application(key, origin, followed, random));
        change.accept(application);
        probation.remove(application);
        main.remove(application);
        segment.add(application);
    }

    /** Returns the keys of the applications with at least so many new producers. */
    Stream<Key> keysWithAtLeast(long producers) {
        return main.sizes.keySet().stream()
                .filter(application -> application.sample.count() >= producers)
                .map(application -> application.key);
    }

    /** Drops old producers, and the applications that have no other. */
    void expire(long nowMs) {
        for (Application application : List.copyOf(byKey.values())) {
            application.sample.expire(nowMs);
            application.residents.expire(nowMs);
            probation.resize(application);
            main.resize(application);
            if (application.sample.count() == 0
                    && application.residents.producers().isEmpty()) {
                delete(application);
            }
        }
    }

    private void delete(Application application) {
        byKey.remove(application.key);
        probation.remove(application);
        main.remove(application);
        application.forgetCounts();
        application.residents.clear();
    }

    /** Returns how many applications had to go for lack of memory. */
    long evicted() {
        return evicted;
    }
}
