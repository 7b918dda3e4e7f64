package io.tollgate.kafka.fleets;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/**
 * An application of a fleet.
 *
 * @param user its user, or null if each instance has one of its own
 * @param isBehindNat whether it shares three addresses with other applications
 * @param producersEach the producers that each instance keeps
 * @param writesEveryMs the pause between two requests of such a producer
 * @param leak null if it does not leak
 */
record App(
        String name,
        IdStyle style,
        String user,
        boolean isBehindNat,
        List<String> topics,
        int instances,
        int producersEach,
        long writesEveryMs,
        List<Deployment> deployments,
        Leak leak) {
    static final long MINUTE = 60_000;
    static final long LENGTH_MS = 45 * MINUTE;

    /** Names in one row begin alike, or differ only in a word that looks generated. */
    private static final List<List<String>> NAMES = List.of(
            List.of("checkout", "checkout-worker", "checkout-api", "checkout2"),
            List.of("sync-eu1", "sync-eu2", "sync-us1"),
            List.of("mail-smtps", "mail-https", "mail"),
            List.of("orders-v1", "orders-v2", "orders"),
            List.of("s3-sink", "producer", "billing"));

    /** A deployment replaces all instances, one after the other. */
    record Deployment(long startMs, long lengthMs) {}

    /**
     * @param lifeMs for how long each of its producers writes
     * @param isOfJobs whether each producer is a new instance, at a new address
     */
    record Leak(long startMs, long endMs, int perMinute, long lifeMs, boolean isOfJobs) {}

    static List<App> drawFleet(Random random) {
        List<List<String>> rows = new ArrayList<>(NAMES);
        Collections.shuffle(rows, random);
        List<String> names = new ArrayList<>(rows.get(0));
        names.addAll(rows.get(1));
        Collections.shuffle(names, random);
        // A company has its habits, so several applications often have the same style.
        IdStyle usual = pick(random, IdStyle.values());
        List<String> users = random.nextBoolean() ? List.of("ANONYMOUS") : List.of("shop", "shop", "data");
        int leaks = pick(random, 0, 1, 1, 1, 2);
        List<App> fleet = new ArrayList<>();
        for (String name : names) {
            IdStyle style = random.nextBoolean() ? usual : pick(random, IdStyle.values());
            String user = random.nextInt(12) == 0 ? null : users.get(random.nextInt(users.size()));
            fleet.add(draw(name, style, user, fleet.size() < leaks, random));
        }
        return fleet;
    }

    private static App draw(String name, IdStyle style, String drawnUser, boolean leaks, Random random) {
        boolean isLarge = !leaks && random.nextInt(12) == 0;
        int instances = isLarge ? 100 + random.nextInt(1_200) : pick(random, 1, 2, 3, 12, 12, 40);
        int producersEach = style == IdStyle.STREAMS && !isLarge ? pick(random, 1, 4, 24) : 1;
        boolean hasMany = instances * producersEach >= 100;
        long writesEveryMs = hasMany ? pick(random, 1, 3) * MINUTE : pick(random, 1, 3, 20, 600) * MINUTE;
        List<String> topics = List.of(name, "audit", "events").subList(0, pick(random, 1, 1, 2, 3));
        List<Deployment> deployments = new ArrayList<>();
        for (long startMs = 0; startMs < LENGTH_MS; startMs += 15 * MINUTE + random.nextLong(40 * MINUTE)) {
            deployments.add(new Deployment(startMs, pick(random, 10_000L, 2 * MINUTE, isLarge ? 14 * MINUTE : MINUTE)));
        }
        Leak leak = leaks ? drawLeak(style, random) : null;
        // Random letters and many users together leave nothing that the producers have in common.
        String user = drawnUser == null && style == IdStyle.RANDOM_LETTERS ? "shop" : drawnUser;
        boolean isBehindNat = instances * producersEach < 400 && random.nextInt(4) == 0;
        return new App(
                name, style, user, isBehindNat, topics, instances, producersEach, writesEveryMs, deployments, leak);
    }

    private static Leak drawLeak(IdStyle style, Random random) {
        long startMs = 2 * MINUTE + random.nextLong(10 * MINUTE);
        long endMs = startMs + 16 * MINUTE + random.nextLong(20 * MINUTE);
        boolean isOfJobs = style == IdStyle.JOB || style == IdStyle.CRON_JOB || random.nextInt(8) == 0;
        return new Leak(
                startMs, endMs, pick(random, 45, 45, 80, 80, 150, 400), pick(random, 0L, 0L, 500L, 20_000L), isOfJobs);
    }

    @SafeVarargs
    private static <T> T pick(Random random, T... choices) {
        return choices[random.nextInt(choices.length)];
    }

    String template() {
        return style.templateOf(name);
    }
}
