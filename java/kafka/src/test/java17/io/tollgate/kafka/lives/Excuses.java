package io.tollgate.kafka.lives;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Counts the lives of a run that have needed each {@link Excuse}. */
final class Excuses {
    /** The usual rates come from a sample, and differ a little between Kafka's versions. */
    private static final double ODDS_FACTOR = 2;
    /** Standard deviations on top of that, so that no run fails by chance. */
    private static final double DEVIATIONS = 3;
    /**
     * Lives on top of that, because deviations understate how far a small count can stray. Without
     * this, 2 % of runs at the usual rates would exceed a limit at some length, and with it 0.1 %.
     */
    private static final int MARGIN_OF_FRESH_LIVES = 1;

    /**
     * The lives of CI have fixed seeds, so they may exceed the usual rate only by this number.
     */
    private static final int MARGIN_OF_FIXED_LIVES = 3;

    private final Set<Excuse> ofThisLife = EnumSet.noneOf(Excuse.class);
    private final Map<Excuse, Integer> needed = new EnumMap<>(Excuse.class);
    private int lives;
    private boolean areSeedsFixed;

    void expectFixedSeeds() {
        areSeedsFixed = true;
    }

    /** The caller has checked that this excuse's cause has come, and concerns what it excuses. */
    void use(Excuse excuse) {
        ofThisLife.add(excuse);
    }

    /** @return whether it applies */
    boolean useIf(boolean applies, Excuse excuse) {
        if (applies) {
            use(excuse);
        }
        return applies;
    }

    void endLife() {
        lives++;
        ofThisLife.forEach(excuse -> needed.merge(excuse, 1, Integer::sum));
        ofThisLife.clear();
    }

    List<Excuse> tooCommon() {
        return Arrays.stream(Excuse.values())
                .filter(excuse -> needed.getOrDefault(excuse, 0) > maxLives(excuse))
                .toList();
    }

    String describe(Excuse excuse) {
        return "excuse %s: %d of %d lives, usually %d %%, at most %d"
                .formatted(excuse, needed.getOrDefault(excuse, 0), lives, excuse.usualPercent, maxLives(excuse));
    }

    private long maxLives(Excuse excuse) {
        if (areSeedsFixed) {
            return (long) Math.ceil(lives * excuse.usualPercent / 100.0) + MARGIN_OF_FIXED_LIVES;
        }
        double odds = ODDS_FACTOR * excuse.usualPercent / (100 - excuse.usualPercent);
        double rate = odds / (1 + odds);
        double deviation = Math.sqrt(lives * rate * (1 - rate));
        return Math.min(lives, (long) Math.ceil(lives * rate + DEVIATIONS * deviation) + MARGIN_OF_FRESH_LIVES);
    }
}
