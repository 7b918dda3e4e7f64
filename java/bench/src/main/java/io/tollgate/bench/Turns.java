package io.tollgate.bench;

import java.util.SplittableRandom;

/**
 * Measures the library's calls from Java beside their peers, and prints a line for each row of the
 * report. The argument names one comparison, so that the JIT compiler sees no other's code.
 *
 * <p>The method is that of benches/turns.rs. Each side has a loop of its own, which the compiler
 * can fit to it.
 */
public final class Turns {
    private static final long WARM_UP_NS = 800_000_000;
    private static final long TURN_NS = 3_000_000;
    private static final int TURNS_IN_A_ROW = 4;
    /** The time in which both sides take their turns. */
    private static final long RACE_NS = 800_000_000;

    private Turns() {}

    /** One side of a row. */
    interface Side {
        /** Makes so many calls, and returns how many keys had a wrong answer. */
        int run(int calls);
    }

    public static void main(String[] arguments) {
        switch (arguments[0]) {
            case "engine" -> KnownId.measure();
            case "kip-known" -> KipCache.knownIds();
            case "kip-small" -> KipCache.newIdsOfSmallUsers();
            case "kip-large" -> KipCache.newIdsOfLargeUsers();
            case "kip-threads" -> KipCache.twoThreads();
            case "filter" -> FilterNew.measure();
            case "limiter" -> LimiterCheck.measure();
            case "batches" -> LimiterBatches.measure();
            case "rate" -> RateRecord.measure();
            default -> throw new IllegalArgumentException("no comparison is called " + arguments[0]);
        }
    }

    /** Prints the nanoseconds for a key in each side's best turn. */
    static void race(String what, String peer, int keysPerCall, Side ours, Side peers) {
        Side[] sides = {ours, peers};
        int[] calls = {warmUp(ours, keysPerCall), warmUp(peers, keysPerCall)};
        double[] best = {Double.MAX_VALUE, Double.MAX_VALUE};
        long end = System.nanoTime() + RACE_NS;
        while (System.nanoTime() < end) {
            for (int side = 0; side < sides.length; side++) {
                for (int turn = 0; turn < TURNS_IN_A_ROW; turn++) {
                    best[side] = Math.min(best[side], turn(sides[side], calls[side], keysPerCall) / keysPerCall);
                }
            }
        }
        IO.println(what + "\t" + peer + "\tns\t" + best[0] + "\t" + best[1]);
    }

    /**
     * Returns how many calls fill a turn. The runs are short, so that the whole method is compiled,
     * and not only its loop.
     */
    private static int warmUp(Side side, int keysPerCall) {
        System.gc();
        double best = Double.MAX_VALUE;
        long end = System.nanoTime() + WARM_UP_NS;
        while (System.nanoTime() < end) {
            best = Math.min(best, turn(side, (int) Math.max(1, TURN_NS / 100.0 / best), keysPerCall));
        }
        return (int) Math.max(1, TURN_NS / best);
    }

    /** Returns the nanoseconds for a call. */
    private static double turn(Side side, int calls, int keysPerCall) {
        long began = System.nanoTime();
        int wrong = side.run(calls);
        long nanoseconds = System.nanoTime() - began;
        // False positives, and tokens that have come meanwhile.
        long keys = (long) calls * keysPerCall;
        if (wrong > 10 + keys / 100) {
            throw new IllegalStateException(wrong + " of " + keys + " answers are wrong");
        }
        return (double) nanoseconds / calls;
    }

    /** Returns {@code count} numbers from {@code first} on, in random order. */
    static long[] shuffled(long first, int count, SplittableRandom random) {
        long[] numbers = new long[count];
        for (int i = 0; i < count; i++) {
            int j = random.nextInt(i + 1);
            numbers[i] = numbers[j];
            numbers[j] = first + i;
        }
        return numbers;
    }

    /** Returns the same keys over and over. */
    static final class Cursor {
        private final long[] keys;
        private int at;

        Cursor(long[] keys) {
            this.keys = keys;
        }

        long next() {
            at = at < keys.length ? at : 0;
            return keys[at++];
        }
    }
}
