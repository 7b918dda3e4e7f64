package io.tollgate.bench;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import io.tollgate.KeyLimiter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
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
 * A pool of 200 threads serves 100,000 tenants, each at its limit of five sessions. An operation
 * logs a tenant's oldest session out, and a new one in. The report takes the CPU time of the whole
 * process, which includes the collector and Caffeine's upkeep. That clock is coarse, so the
 * iterations are long. The heap is touched beforehand, or the peer would pay for page faults.
 */
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 4, time = 1)
@Fork(
        value = 1,
        jvmArgs = {"-Xms1g", "-Xmx1g", "-XX:+UseG1GC", "-XX:+AlwaysPreTouch"})
@OperationsPerInvocation(LimiterLogins.TENANTS)
public class LimiterLogins extends Measured {
    static final int TENANTS = 100_000;
    private static final int THREADS = 200;
    private static final int SESSIONS = 5;
    private static final Duration HOUR = Duration.ofHours(1);
    private static final List<String> NAMES =
            Arrays.stream(Ids.shuffled(0, TENANTS)).mapToObj(i -> "tenant-" + i).toList();

    @Benchmark
    public void tollgate(Ours service, CpuTime time) throws InterruptedException, ExecutionException {
        service.serveAllTenants();
        time.count(TENANTS);
    }

    @Benchmark
    public void caffeine(Peer service, CpuTime time) throws InterruptedException, ExecutionException {
        service.serveAllTenants();
        time.count(TENANTS);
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

    @State(Scope.Benchmark)
    public abstract static class Service {
        private final ExecutorService pool = Executors.newFixedThreadPool(THREADS);
        private long oldestSession;

        abstract boolean logIn(String tenant, long session);

        abstract boolean logOut(String tenant, long session);

        /** Adds the tenants in another order than they are served, which spreads them in memory. */
        @Setup
        public void fill() {
            for (int tenant = 0; tenant < TENANTS; tenant++) {
                String name = "tenant-" + tenant;
                for (int session = 0; session < SESSIONS; session++) {
                    require(logIn(name, session), name);
                }
                require(!logIn(name, SESSIONS), name);
            }
        }

        @TearDown
        public void stop() {
            pool.shutdown();
        }

        void serveAllTenants() throws InterruptedException, ExecutionException {
            long session = oldestSession++;
            int share = TENANTS / THREADS;
            List<Future<?>> tasks = new ArrayList<>();
            for (int first = 0; first < TENANTS; first += share) {
                List<String> tenants = NAMES.subList(first, first + share);
                tasks.add(pool.submit(() -> replace(tenants, session)));
            }
            for (Future<?> task : tasks) {
                task.get();
            }
        }

        private void replace(List<String> tenants, long session) {
            for (String tenant : tenants) {
                require(logOut(tenant, session), tenant);
                require(logIn(tenant, session + SESSIONS), tenant);
            }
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
                .maxTenants(TENANTS * 5 / 4)
                .build();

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
                .initialCapacity(TENANTS)
                .build(tenant -> new HashMap<>(SESSIONS));

        @Override
        boolean logIn(String tenant, long session) {
            long now = System.currentTimeMillis();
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
