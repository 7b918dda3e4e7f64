package io.tollgate.kafka.lives;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * The settings of one {@link Life}: the broker's config, and how often each kind of trouble comes.
 * The seed draws them once, but {@link #draw} varies the agent's config for each startup or change.
 */
final class LifeSettings {
    private static final String PREFIX = "producer.id.quota.";

    /** The unpacked entries that fill the budget. */
    final int budgetEntries;

    /** Whether floods are cut short, so that a stock broker could hold them. */
    final boolean staysWithinStockLimit;

    // The percentage of steps or startups that have each of these:
    final int crashes;
    final int diskErrors;
    final int storeErrors;
    final int fullDisks;
    final int damages;
    final int otherSettings;
    final int withoutAgent;

    final boolean hasSecondThread;
    final boolean hasZooKeeper;
    final String usualMode;
    /** The value of producer.id.expiration.ms in server.properties. */
    final int expirationInFileMs;

    /** The value of producer.id.expiration.ms in the dynamic config. */
    int storedExpirationMs;

    private final Dice dice;
    private final Random random;

    LifeSettings(Dice dice, Twins twins) {
        this.dice = dice;
        random = dice.random;
        staysWithinStockLimit = dice.chance(25);
        budgetEntries = staysWithinStockLimit ? 600 : dice.oneOf(10, 15, 30, 100);
        crashes = dice.oneOf(0, 4, 12);
        diskErrors = dice.oneOf(0, 0, 15);
        storeErrors = dice.oneOf(0, 10, 40);
        fullDisks = dice.oneOf(0, 0, 0, 15);
        damages = dice.oneOf(0, 0, 0, 30);
        otherSettings = dice.oneOf(0, 30, 60);
        withoutAgent = dice.oneOf(0, 0, 20);
        hasSecondThread = random.nextInt(8) == 0;
        hasZooKeeper = dice.chance(30) && twins.agents.hasZooKeeper();
        usualMode = dice.chance(25) ? "pack" : "enforce";
        expirationInFileMs = dice.oneOf(Log.DAY_MS, Log.DAY_MS, Log.DAY_MS, Log.DAY_MS / 4);
        storedExpirationMs = expirationInFileMs;
        StoreSizes.draw(dice);
    }

    /** Returns the config that the broker has in most of this life. */
    Map<String, String> usual() {
        Map<String, String> settings = new HashMap<>();
        settings.put("log.cleaner.enable", "false");
        settings.put(PREFIX + "mode", usualMode);
        settings.put("process.roles", hasZooKeeper ? "" : "broker");
        return settings;
    }

    Map<String, String> inModePack() {
        Map<String, String> settings = usual();
        settings.put(PREFIX + "mode", "pack");
        return settings;
    }

    /** Returns the usual config, but with a mode that does not pack. */
    Map<String, String> withoutPacking() {
        Map<String, String> settings = usual();
        settings.put(PREFIX + "mode", dice.chance(50) ? "observe" : "off");
        return settings;
    }

    /** Returns the usual config, at times with one other or invalid value. */
    Map<String, String> draw() {
        Map<String, String> settings = usual();
        if (dice.chance(otherSettings)) {
            String[] other = List.of(
                            "mode=enforce",
                            "mode=pack",
                            "mode=observe",
                            "mode=observe",
                            "mode=off",
                            "mode=no",
                            "heap.share=0",
                            "heap.share=0.05",
                            "heap.share=0.5",
                            "heap.share=25%",
                            "max.throttle.ms=30s")
                    .get(random.nextInt(11))
                    .split("=");
            settings.put(PREFIX + other[0], other[1]);
        }
        return settings;
    }
}
