import io.tollgate.*;
import java.util.Arrays;

/** The names that the manual shows outside its programs. It prints those that are missing. */
class Demo {
    static final Object[] OTHERS = {
        Tollgate.NO_KEY_LIMIT, Tollgate.MAX_TIME_MS, Refusal.OVERFLOW, WindowedRate.class, Gcra.class, TokenBucket.class,
        ClockKind.REAL, ClockKind.EVENT_TIME
    };

    public static void main(String[] arguments) {
        has(TollgateConfig.Builder.class, "windowMs layers defaultKeyLimit defaultQuota limiter maxThrottleMs "
                + "falsePositiveRate maxPrincipals maxMemoryBytes monotonicClock seed clockKind");
        has(TollgateConfig.class, "sizeOfFilter");
        has(Tollgate.class, "create snapshot writeSnapshot restore restoreFile intern principals "
                + "keyOf track trackFrom trackMany trackManyFrom contains touch remember forget "
                + "refusal waitMs waitMsFrom setKeyLimit clearKeyLimit setDefaultKeyLimit keyLimit "
                + "setQuota setUnlimited clearQuota setDefaultQuota clearDefaultQuota stats totals "
                + "sources ignoredSources refusedForMemory sweep hasPlace");
        has(TollgateTotals.class, "timeJumps");
        has(Principal.class, "name");
        has(KeyLimiter.class, "check insert isActive forget reset setQuota setKeyLimit setDefaultQuota "
                + "setDefaultKeyLimit usage forEachTenant tenants memoryBytes refusedForRoom save checkMany "
                + "insertMany keysLeftOut");
        has(KeyLimiter.Builder.class, "keyLimit quota maxTenants maxMemoryBytes clock clockKind restore restoreFile");
        has(LayeredBloomFilter.class, "insert contains lostKeys save snapshot insertMany containsMany");
        has(LayeredBloomFilter.Builder.class, "maxMemoryBytes clock clockKind restore restoreFile");
        has(DispatchEstimator.class, "average recordPush entriesToRead");
        has(Decision.class, "retryAfterMs isFault");
    }

    static void has(Class<?> type, String names) {
        for (String name : names.split(" ")) {
            if (Arrays.stream(type.getMethods()).noneMatch(method -> method.getName().equals(name))) {
                System.out.println(type.getName() + " lacks " + name);
            }
        }
    }
}
