package io.tollgate;

import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;

/**
 * {@link NativeLibraryTest} starts this program in new JVMs, because a JVM loads a library only
 * once. Each argument is the name of a class, a library file, or "-" for no file. The program
 * creates an object of that class, or an engine with that file, and prints "ok" or the exception's
 * message.
 */
final class LoadProbe {
    /** Begins an argument that lists spare directories. */
    static final String SPARE = "spare:";

    private LoadProbe() {}

    public static void main(String[] args) {
        for (String file : args) {
            try {
                System.out.println(works(file) ? "ok" : "wrong answer");
            } catch (TollgateNativeException failure) {
                System.out.println(failure.getMessage());
            }
        }
    }

    private static boolean works(String file) {
        if (file.startsWith(SPARE)) {
            NativeLoader.load(Stream.of(file.substring(SPARE.length()).split(","))
                    .map(Path::of)
                    .toList());
            return works("-");
        }
        switch (file) {
            case "WindowedRate":
                try (WindowedRate rate = WindowedRate.create(WindowedRate.Policy.GRID, 1, 1_000)) {
                    return rate.perSecond(0) == 0;
                }
            case "TokenBucket":
                try (TokenBucket bucket = TokenBucket.full(1, 1, 0)) {
                    return bucket.tokens(0) == 1;
                }
            case "Gcra":
                try (Gcra bucket = Gcra.full(1, 1, 0)) {
                    return bucket.tokens(0) == 1;
                }
            case "DispatchEstimator":
                try (DispatchEstimator estimator = DispatchEstimator.create(true)) {
                    return estimator.isPrecise();
                }
            case "LayeredBloomFilter":
                try (LayeredBloomFilter filter = LayeredBloomFilter.create(1, Duration.ofHours(1), 0.001)) {
                    return filter.insert(1);
                }
            case "KeyLimiter":
                try (KeyLimiter limiter = KeyLimiter.builder().keyLimit(1).build()) {
                    return limiter.check(1, 1).isAllowed();
                }
            default:
                TollgateConfig.Builder builder = TollgateConfig.builder();
                if (!file.equals("-")) {
                    builder.nativeLibrary(Path.of(file));
                }
                try (Tollgate gate = Tollgate.create(builder.build())) {
                    Principal principal = gate.intern("probe", 0);
                    return Decision.isAdmitted(gate.track(principal, 1, 0));
                }
        }
    }
}
