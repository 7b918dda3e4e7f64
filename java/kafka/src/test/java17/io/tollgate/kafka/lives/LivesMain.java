package io.tollgate.kafka.lives;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/**
 * Runs the lives of neighbouring seeds. It prints each failure with its seed and its story, and
 * at the end how often each thing has happened and each {@link Excuse} was needed.
 *
 * <p>Arguments: the class path of Kafka, the agent and these tests; a folder; the first seed; the
 * maximum of seeds; the maximum of seconds.
 */
public final class LivesMain {
    private static final int MAX_FAILURES = Integer.getInteger("lives.failures", 3);

    /**
     * The lives take turns with these. Kafka writes the offsets in its file names in their digits.
     */
    private static final List<Locale> LOCALES =
            List.of(Locale.US, Locale.forLanguageTag("fa-IR"), Locale.forLanguageTag("ar-EG"));

    private LivesMain() {}

    public static void main(String[] arguments) throws Exception {
        Twins twins = new Twins(arguments[0], Path.of(arguments[1]).toAbsolutePath());
        System.setErr(new PrintStream(twins.log, true));
        long first = Long.parseLong(arguments[2]);
        long maxLives = Long.parseLong(arguments[3]);
        long endNs = System.nanoTime() + Long.parseLong(arguments[4]) * 1_000_000_000;
        if (Boolean.getBoolean("lives.fixed")) {
            twins.excuses.expectFixedSeeds();
        }
        int lives = 0;
        int failures = 0;
        while (lives < maxLives && failures < MAX_FAILURES && System.nanoTime() - endNs < 0) {
            failures += passes(twins, first + lives++) ? 0 : 1;
            twins.excuses.endLife();
        }
        Locale.setDefault(Locale.Category.FORMAT, Locale.ROOT);
        twins.seen.forEach((what, times) -> System.out.println("saw " + what + ": " + times));
        for (Excuse excuse : Excuse.values()) {
            System.out.println(twins.excuses.describe(excuse));
        }
        List<Excuse> tooCommon = twins.excuses.tooCommon();
        if (!tooCommon.isEmpty()) {
            System.out.println("Too many lives have needed " + tooCommon + ". Look for a fault behind that");
        }
        System.out.println("lives from seed " + first + ": " + (lives - failures) + " passed, " + failures + " failed");
        System.exit(failures == 0 && tooCommon.isEmpty() ? 0 : 1);
    }

    private static boolean passes(Twins twins, long seed) throws Exception {
        Locale.setDefault(Locale.Category.FORMAT, LOCALES.get(Math.floorMod(seed, LOCALES.size())));
        Life life = new Life(twins, seed);
        try {
            life.run();
            return true;
        } catch (Exception | AssertionError | LinkageError e) {
            life.story().forEach(System.out::println);
            twins.takeLines().forEach(line -> System.out.println("  log: " + line));
            System.out.println("The life of seed " + seed + " has failed. Repeat it with SEED=" + seed + " SEEDS=1");
            e.printStackTrace(System.out);
            return false;
        }
    }
}
