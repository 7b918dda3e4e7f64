package io.tollgate.kafka.lives;

import java.util.Random;
import java.util.SplittableRandom;

/** The random numbers of one {@link Life}. All parts of the life draw from this one sequence. */
final class Dice {
    final Random random;

    Dice(long seed) {
        // Neighbouring seeds would begin with similar numbers.
        random = new Random(new SplittableRandom(seed).nextLong());
    }

    int oneOf(int... values) {
        return values[random.nextInt(values.length)];
    }

    boolean chance(int percent) {
        return random.nextInt(100) < percent;
    }
}
