package io.tollgate.bench;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import com.github.benmanes.caffeine.cache.Ticker;
import io.tollgate.KeyLimiter;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.openjdk.jmh.annotations.AuxCounters;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * A pool of 200 threads serves 100,000 tenants that come and go. An operation is a login. A tenant
 * at its limit of five sessions logs its oldest one out first. After ten logins the tenant leaves
 * without a word, so it has to expire, and a tenant with a new name takes its seat.
 *
 * <p>Both contestants have a clock that the logins move on. The report takes the CPU time of the
 * whole process, which includes the collector and Caffeine's upkeep. That time is coarse, so the
 * iterations are long. The heap is touched beforehand, or the peer would pay for page faults.
 */
@Warmup(iterations = 1, time = 1)
@Measurement(iterations = 4, time = 1)
@Fork(
        value = 1,
        jvmArgs = {"-Xms1g", "-Xmx1g", "-XX:+UseG1GC", "-XX:+AlwaysPreTouch"})
@OperationsPerInvocation(LimiterLogins.LOGINS_PER_PERIOD)
public class LimiterLogins extends Measured {
    private static final int SEATS = 100_000;
    /** In a round, the tenant in each seat logs in once. */
    private static final int ROUNDS_PER_PERIOD = 3;

    static final int LOGINS_PER_PERIOD = ROUNDS_PER_PERIOD * SEATS;

    private static final int LOGINS_PER_TENANT = 10;
    /** Includes the tenants that have left, until they are dropped. */
    private static final int MAX_TENANTS = 3 * SEATS;

    private static final int THREADS = 200;
    private static final int SESSIONS = 5;
    private static final Duration HOUR = Duration.ofHours(1);
    /** Tollgate's tenants expire at the end of a period, so each whole period has the same work. */
    private static final Duration PERIOD = HOUR.dividedBy(3);
    /** After so many periods, both contestants drop as many tenants as they create. */
    private static final int PERIODS_TO_FILL = 8;

    private static final long[] SHUFFLED = Ids.shuffled(0, SEATS);

    @Benchmark
    public void tollgate(Ours service, CpuTime time) throws InterruptedException, ExecutionException {
        service.servePeriod();
        time.count(LOGINS_PER_PERIOD);
    }

    @Benchmark
    public void caffeine(Peer service, CpuTime time) throws InterruptedException, ExecutionException {
        service.servePeriod();
        time.count(LOGINS_PER_PERIOD);
    }

    @State(Scope.Thread)
    @AuxCounters(AuxCounters.Type.EVENTS)
    public static class CpuTime {
        /** For one operation. JMH's summary shows the sum of all iterations. */
        public double cpuNanos;

        private long began;
        private long operations;

        @Setup(Level.Iteration)
        public void begin() {
            began = now();
            operations = 0;
        }

        void count(int done) {
            operations += done;
            cpuNanos = (double) (now() - began) / operations;
        }

        private static long now() {
            return ProcessHandle.current()
                    .info()
                    .totalCpuDuration()
                    .orElseThrow()
                    .toNanos();
        }
    }

    /** The system's monotonic clock, plus the time that was skipped. */
    static final class SkippingClock implements InstantSource, Ticker {
        private final AtomicLong offsetNanos = new AtomicLong(-System.nanoTime());

        void skip(Duration time) {
            offsetNanos.addAndGet(time.toNanos());
        }

        @Override
        public long read() {
            return System.nanoTime() + offsetNanos.get();
        }

        @Override
        public long millis() {
            return read() / 1_000_000;
        }

        @Override
        public Instant instant() {
            return Instant.ofEpochMilli(millis());
        }
    }

    @State(Scope.Benchmark)
    public abstract static class Service {
        final SkippingClock clock = new SkippingClock();

        private final ExecutorService pool = Executors.newFixedThreadPool(THREADS);
        private final String[] names = new String[SEATS];
        private final byte[] logins = new byte[SEATS];
        private final AtomicLong arrivals = new AtomicLong();
        private int rounds;
        private long arrivalsAfterFill;
        private long tenantsAfterFill;

        abstract boolean logIn(String tenant, long session);

        abstract boolean logOut(String tenant, long session);

        /** Returns how many tenants the contestant holds, including those that have left. */
        abstract long tenants();

        @Setup
        public void fill() throws InterruptedException, ExecutionException {
            for (int period = 0; period < PERIODS_TO_FILL; period++) {
                servePeriod();
            }
            for (int seat = 0; seat < SEATS; seat++) {
                if (logins[seat] >= SESSIONS) {
                    require(!logIn(names[seat], logins[seat]), names[seat]);
                }
            }
            arrivalsAfterFill = arrivals.get();
            tenantsAfterFill = tenants();
        }

        /** Fails unless the contestant has created tenants, and has dropped about as many. */
        @TearDown
        public void stop() {
            pool.shutdown();
            // No name comes twice, so each arrival whose login has passed has created a tenant.
            long created = arrivals.get() - arrivalsAfterFill;
            long held = tenants();
            long dropped = tenantsAfterFill + created - held;
            long expected = (long) (rounds - PERIODS_TO_FILL * ROUNDS_PER_PERIOD) * SEATS / LOGINS_PER_TENANT;
            String counts = "tenants: " + created + " created, " + dropped + " dropped, " + held + " held";
            if (created != expected || dropped < created * 3 / 4 || held < SEATS || held > MAX_TENANTS) {
                throw new IllegalStateException(counts + ", but " + expected + " should have come and gone");
            }
            System.out.println(counts);
        }

        void servePeriod() throws InterruptedException, ExecutionException {
            for (int i = 0; i < ROUNDS_PER_PERIOD; i++) {
                serveRound(rounds++);
            }
        }

        private void serveRound(int round) throws InterruptedException, ExecutionException {
            List<Future<?>> tasks = new ArrayList<>();
            for (int thread = 0; thread < THREADS; thread++) {
                int share = thread;
                tasks.add(pool.submit(() -> serveShare(round, share)));
            }
            for (Future<?> task : tasks) {
                task.get();
            }
        }

        private void serveShare(int round, int share) {
            clock.skip(PERIOD.dividedBy(ROUNDS_PER_PERIOD * THREADS));
            int size = SEATS / THREADS;
            for (int i = share * size; i < (share + 1) * size; i++) {
                // Each round has another order, or tenants would be served as they lie in memory.
                serve(round, (int) SHUFFLED[(int) (SHUFFLED[i] + round) % SEATS]);
            }
        }

        private void serve(int round, int seat) {
            if (round == 0 || (round + seat) % LOGINS_PER_TENANT == 0) {
                names[seat] = "tenant-" + arrivals.getAndIncrement();
                logins[seat] = 0;
            }
            String tenant = names[seat];
            int session = logins[seat]++;
            if (session >= SESSIONS) {
                require(logOut(tenant, session - SESSIONS), tenant);
            }
            require(logIn(tenant, session), tenant);
        }

        private static void require(boolean isRight, String tenant) {
            if (!isRight) {
                throw new IllegalStateException("wrong answer for " + tenant);
            }
        }
    }

    public static class Ours extends Service {
        private final KeyLimiter limiter = KeyLimiter.builder()
                .keyLimit(SESSIONS)
                .window(HOUR)
                .maxTenants(MAX_TENANTS)
                .clock(clock)
                .build();

        @Override
        long tenants() {
            return limiter.tenants();
        }

        @Override
        boolean logIn(String tenant, long session) {
            return limiter.check(tenant, session).isAllowed();
        }

        @Override
        boolean logOut(String tenant, long session) {
            return limiter.forget(tenant, session);
        }
    }

    /** Each tenant has a map from its sessions to their expiry. A lock makes the limit exact. */
    public static class Peer extends Service {
        private final LoadingCache<String, Map<Long, Long>> tenants = Caffeine.newBuilder()
                .expireAfterAccess(HOUR)
                .ticker(clock)
                .initialCapacity(MAX_TENANTS)
                .build(tenant -> new HashMap<>(SESSIONS));

        @Override
        long tenants() {
            return tenants.estimatedSize();
        }

        @Override
        boolean logIn(String tenant, long session) {
            long now = clock.millis();
            Map<Long, Long> sessions = tenants.get(tenant);
            synchronized (sessions) {
                if (sessions.size() == SESSIONS) {
                    sessions.values().removeIf(expiry -> expiry <= now);
                }
                boolean passes = sessions.size() < SESSIONS || sessions.containsKey(session);
                if (passes) {
                    sessions.put(session, now + HOUR.toMillis());
                }
                return passes;
            }
        }

        @Override
        boolean logOut(String tenant, long session) {
            Map<Long, Long> sessions = tenants.get(tenant);
            synchronized (sessions) {
                return sessions.remove(session) != null;
            }
        }
    }
}
