package io.tollgate.kafka.fleets;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.config.Account;
import io.tollgate.kafka.config.ClientQuotas.Users;
import io.tollgate.kafka.fleets.Traffic.Producer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Runs one fleet, follows each command that the agent prints, and checks {@link FleetsTest}'s
 * promises.
 */
final class FleetRun {
    private static final long TICK_MS = 20_000;
    private static final long NAMED_WITHIN_MS = 15 * App.MINUTE;
    private static final Pattern FLOOD = Pattern.compile("Tollgate sees a flood of new producer IDs from"
            + " (?:user (\\S+),|several users).*?client.id \"([^\"]*)\"(?: \\([^)]*\\))?(?: such as \"([^\"]*)\")?");
    private static final Pattern COMMAND = Pattern.compile("producer_ids_rate=(\\d+)(?: --entity-type users"
            + " --entity-name (\\S+))?(?: --entity-type clients --entity-name '?([^' ]+)'?)?$");

    private record Request(long timeMs, Producer producer) {}

    /** What has become of an application's leak. */
    private static final class Leaking {
        boolean isNamed;
        /** Since when its producers have come without a quota, or null while a quota holds them. */
        Long freeSinceMs;
        /** When a quota first held one of its producers, or null. */
        Long stoppedMs;

        int sinceStop;
        int escaped;
    }

    /** What has happened, for the counts of all fleets. */
    final Set<String> events = new TreeSet<>();

    private final FleetBroker broker;
    private final Queue<String> lines = new ArrayDeque<>();
    private final Map<App, Leaking> leaks = new IdentityHashMap<>();
    private final Map<String, List<Producer>> byClientId = new HashMap<>();
    private final Map<Account, Integer> passed = new HashMap<>();
    private final Set<String> commands = new HashSet<>();

    FleetRun(FleetBroker broker) {
        this.broker = broker;
    }

    void hear(String line) {
        lines.add(line);
    }

    void run(List<Producer> producers) {
        Queue<Request> requests = new PriorityQueue<>(Comparator.comparingLong(Request::timeMs));
        producers.forEach(producer -> requests.add(new Request(producer.startMs(), producer)));
        for (long tickMs = TICK_MS; tickMs <= App.LENGTH_MS; tickMs += TICK_MS) {
            while (!requests.isEmpty() && requests.peek().timeMs < tickMs) {
                Request request = requests.remove();
                Producer producer = request.producer;
                broker.elapsedMs = request.timeMs;
                boolean passes = broker.passes(producer);
                if (request.timeMs == producer.startMs()) {
                    checkStart(producer, passes);
                }
                if (request.timeMs + producer.pauseMs() <= producer.endMs()) {
                    requests.add(new Request(request.timeMs + producer.pauseMs(), producer));
                }
            }
            broker.elapsedMs = tickMs;
            broker.tick();
            readAdvice();
        }
        assertEquals(0L, broker.attribute("Faults"));
        leaks.forEach(this::checkEnd);
        events.add(leaks.isEmpty() ? "have no leak" : "have a leak");
    }

    private void checkStart(Producer producer, boolean passes) {
        byClientId
                .computeIfAbsent(producer.client().id(), id -> new ArrayList<>(1))
                .add(producer);
        Account account =
                broker.quotas.accountOf(producer.user(), producer.client().id());
        if (producer.isLeaked()) {
            checkLeaked(producer, !account.isOfUser());
        }
        if (account.isOfUser()) {
            assertTrue(passes, () -> "without a quota, the broker refuses " + producer);
            return;
        }
        if (leaks.keySet().stream()
                .noneMatch(leak -> leak.template().equals(producer.app().template()))) {
            String id = producer.client().id();
            if (account.clientId().equals(id.replaceFirst("(smtps|https)$", "{suffix}"))
                    && account.clientId().contains("{")) {
                events.add("EXCUSE: the name of a Job's leak hits an application whose last word looks like a suffix");
            } else {
                assertTrue(hasTwinLeaks(), () -> "the quota of " + account + " charges " + producer);
                events.add("EXCUSE: two leaks differ only in a number or suffix, and their name hits a third");
            }
        }
        int count = passed.merge(account, passes ? 1 : 0, Integer::sum);
        boolean isTransactional = producer.app().style() == IdStyle.JAVA_TRANSACTIONAL;
        // Two bursts, and the rate for as long as a fleet runs.
        assertTrue(
                isTransactional || count <= 2 * 100 + 100 * App.LENGTH_MS / (60 * App.MINUTE),
                () -> count + " pass for " + account);
    }

    /** Whether two leaks have IDs from which no broker can tell that they are two applications. */
    private boolean hasTwinLeaks() {
        List<String> templates =
                leaks.keySet().stream().map(App::template).distinct().toList();
        return templates.stream().map(FleetRun::shapeOf).distinct().count() < templates.size();
    }

    private static String shapeOf(String template) {
        return template.replaceAll("\\d|smtps|https|COUNT|JOB", "#");
    }

    private void checkLeaked(Producer producer, boolean isHeld) {
        App app = producer.app();
        Leaking leak = leaks.computeIfAbsent(app, any -> new Leaking());
        long nowMs = broker.elapsedMs;
        leak.isNamed |= isHeld || leaks.keySet().stream().anyMatch(other -> standsFor(other, app));
        if (!leak.isNamed) {
            checkInTime(app, app.leak().startMs(), "nothing names ");
        }
        if (isHeld && leak.stoppedMs == null) {
            leak.stoppedMs = nowMs;
        }
        if (leak.stoppedMs != null) {
            leak.sinceStop++;
            leak.escaped += isHeld ? 0 : 1;
        }
        if (isHeld || !app.style().canBeStopped()) {
            leak.freeSinceMs = null;
        } else if (leak.freeSinceMs == null) {
            leak.freeSinceMs = nowMs;
        } else {
            checkInTime(app, leak.freeSinceMs, "no command stops ");
        }
    }

    private void checkInTime(App app, long sinceMs, String failure) {
        long nowMs = broker.elapsedMs;
        if (nowMs - sinceMs <= NAMED_WITHIN_MS) {
            return;
        }
        boolean hasNewIdentity = (app.user() == null || app.instances() == 1 && leaks.get(app).isNamed)
                && app.deployments().stream()
                        .anyMatch(one -> one.startMs() <= nowMs && nowMs - one.startMs() <= NAMED_WITHIN_MS);
        if (hasNewIdentity) {
            events.add(
                    "EXCUSE: a deployment gives a leak another user or its only name, and its 15 minutes begin anew");
        } else {
            assertTrue(hasTwinLeaks() && nowMs - sinceMs <= 2 * NAMED_WITHIN_MS, () -> failure + app);
            events.add("EXCUSE: a leak is named late, because a larger one differs only in a number or suffix");
        }
    }

    /** Whether one leak's verdict holds for another, because they have the same IDs and user. */
    private boolean standsFor(App named, App other) {
        boolean areRandom = named.style() == IdStyle.RANDOM_LETTERS && other.style() == IdStyle.RANDOM_LETTERS;
        return leaks.get(named).isNamed
                && (areRandom || named.template().equals(other.template()))
                && Objects.equals(named.user(), other.user());
    }

    private void checkEnd(App app, Leaking leak) {
        events.add(app.style().canBeStopped() ? "have a leak that a command stops" : "have a leak without a command");
        if (leak.escaped == 0) {
            return;
        }
        boolean isRedeployed = app.deployments().stream()
                .anyMatch(one -> one.startMs() > app.leak().startMs()
                        && one.startMs() < app.leak().endMs());
        if (app.instances() == 1 && isRedeployed) {
            events.add("EXCUSE: a leak's only instance takes a new name, and needs a second command");
        } else if (leaks.size() > 1 && sharesShape(app)) {
            events.add("EXCUSE: the command for one leak holds a part of another, which needs its own");
        } else if (app.user() == null && !app.leak().isOfJobs()) {
            events.add("EXCUSE: each instance has its own user, and needs its own command");
        } else {
            throw new AssertionError(leak.escaped + " of " + leak.sinceStop + " producers escape the stop of " + app);
        }
    }

    private boolean sharesShape(App app) {
        return leaks.keySet().stream()
                .allMatch(other -> shapeOf(other.template()).equals(shapeOf(app.template())));
    }

    private void readAdvice() {
        while (!lines.isEmpty()) {
            String line = lines.remove();
            Matcher flood = FLOOD.matcher(line);
            if (flood.lookingAt()) {
                checkNamed(flood.group(1), flood.group(3) == null ? flood.group(2) : flood.group(3), line);
            }
            assertFalse(line.contains("raise"), line);
            follow(line);
        }
        String advice = (String) broker.attribute("StopAdvice");
        follow(advice);
        String[] source = ((String) broker.attribute("HeapTopSource")).split("\t", -1);
        assertEquals(advice.isEmpty(), source[1].isEmpty(), "the metric and status differ");
        assertTrue(advice.isEmpty() || leaks.values().stream().anyMatch(leak -> leak.isNamed), advice);
    }

    /** @param user null for several users */
    private void checkNamed(String user, String clientId, String line) {
        List<App> named = byClientId.getOrDefault(clientId, List.of()).stream()
                .filter(producer -> user == null || producer.user().equals(user))
                .map(Producer::app)
                .toList();
        boolean isTrue = false;
        for (Map.Entry<App, Leaking> leak : leaks.entrySet()) {
            App app = leak.getKey();
            if (named.stream().anyMatch(other -> other.template().equals(app.template()))) {
                isTrue |= user == null || app.user() == null || app.user().equals(user);
            }
            // One verdict stands for all leaks that no broker can tell apart.
            leak.getValue().isNamed |= (user == null
                            || app.user() == null
                            || app.user().equals(user))
                    && named.stream()
                            .anyMatch(other -> shapeOf(other.template()).equals(shapeOf(app.template()))
                                    || other.style() == IdStyle.RANDOM_LETTERS
                                            && app.style() == IdStyle.RANDOM_LETTERS);
        }
        assertTrue(isTrue, () -> "a healthy client is named: " + line);
    }

    private void follow(String text) {
        Matcher command = COMMAND.matcher(text);
        if (text.contains("kafka-configs.sh") && command.find() && commands.add(command.group())) {
            assertEquals("100", command.group(1), text);
            broker.quotas.setOfClient(Users.named(command.group(2)), command.group(3), 100.0);
        }
    }

    Set<String> commands() {
        return commands;
    }
}
