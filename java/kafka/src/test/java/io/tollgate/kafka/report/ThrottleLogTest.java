package io.tollgate.kafka.report;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.clients.ClientsRig;
import io.tollgate.kafka.clients.NewProducers;
import io.tollgate.kafka.config.Account;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Mode;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.log.Faults;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.sim.FakeMachine;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ThrottleLogTest {
    private static final long MINUTE = ThrottleLog.MINUTE_MS;
    /** The default of producer.id.quota.max.users. */
    private static final int USERS = 10_000;

    private final Lines lines = new Lines();
    private final LiveQuotas quotas = new LiveQuotas();
    private final Context context = Contexts.with(Setting.MODE, "enforce");
    private final Faults faults = context.faults();
    private final NewProducers clients = new NewProducers(new FakeMachine(), quotas);
    private final ThrottleLog log = log(true);

    private ThrottleLog log(boolean enforce) {
        context.mode().set(enforce ? Mode.ENFORCE : Mode.OBSERVE);
        return new ThrottleLog(
                context, quotas, clients, new QuotaCommand(() -> Map.of("listeners", "PLAINTEXT://kafka1:9092")));
    }

    @AfterEach
    void close() {
        lines.close();
        assertEquals(0, faults.count());
    }

    private void add(String user, int times, long nowMs) {
        IntStream.range(0, times).forEach(i -> log.add(Account.ofUser(user), nowMs));
    }

    private static String over(String quota, String command) {
        return ". It exceeded its quota of " + quota + ". Let the client reuse producers and transactional IDs."
                + " Only if it does so already, raise the quota. Run: " + QuotaCommand.ENVIRONMENT
                + "kafka-configs.sh --bootstrap-server kafka1:9092 --alter --add-config"
                + " producer_ids_rate="
                + command;
    }

    @Test
    void the_first_is_told_at_once_and_then_one_line_a_minute_has_the_number() {
        quotas.set("alice", 100.0);
        quotas.setDefault(7.5);
        String alice = over(
                "100 new producer IDs per hour (producer_ids_rate)", "200 --entity-type users --entity-name alice");
        String bob = over(
                "7.5 new producer IDs per hour (producer_ids_rate of the default user)",
                "15 --entity-type users --entity-name bob");
        add("alice", 5, 1_000);
        assertEquals(List.of("Tollgate throttled user alice (1 request)" + alice), lines.soFar());
        add("bob", 1, 2_000);
        for (long now = 2_000; now < 1_000 + MINUTE; now += 100) {
            add("alice", 1, now);
            log.tick(now);
        }
        assertEquals(
                List.of(
                        "Tollgate throttled user alice (1 request)" + alice,
                        "Tollgate throttled user bob (1 request)" + bob),
                lines.soFar());
        log.tick(1_000 + MINUTE);
        assertEquals(
                "Tollgate throttled user alice (594 requests in 60 s)" + alice,
                lines.soFar().get(2));
        for (long now = 1_000 + MINUTE; now <= 10 * MINUTE; now += 5_000) {
            log.tick(now);
        }
        assertEquals(3, lines.soFar().size(), "no line without a request");
        assertEquals(0, log.size(), "and no memory");
        add("alice", 2, 11 * MINUTE);
        assertEquals(
                "Tollgate throttled user alice (1 request)" + alice,
                lines.soFar().get(3));
    }

    @Test
    void observing_says_what_would_have_been() {
        quotas.setDefault(1.0);
        ThrottleLog observing = log(false);
        observing.add(Account.ofUser("alice"), 0);
        assertEquals(
                List.of("Tollgate in mode observe would have throttled user alice (1 request)"
                        + over(
                                "1 new producer IDs per hour (producer_ids_rate of the" + " default user)",
                                "2 --entity-type users --entity-name alice")),
                lines.soFar());
    }

    @Test
    void a_removed_quota_has_no_command() {
        log.add(Account.ofUser("alice"), 0);
        assertEquals(
                List.of("Tollgate throttled user alice (1 request). Meanwhile its quota was removed"), lines.soFar());
    }

    @Test
    void a_quota_that_was_raised_meanwhile_is_not_called_exceeded() {
        quotas.set("alice", 5.0);
        add("alice", 3, 0);
        quotas.set("alice", 1e9);
        log.tick(MINUTE);
        assertEquals(
                "Tollgate throttled user alice (2 requests in 60 s). Meanwhile its quota was changed to 1000000000 new"
                        + " producer IDs per hour (producer_ids_rate)",
                lines.soFar().get(1));
        add("alice", 1, MINUTE);
        log.tick(2 * MINUTE);
        assertTrue(
                lines.soFar().get(2).contains("It exceeded its quota of 1000000000 "),
                lines.soFar().get(2));
    }

    @Test
    void a_name_forges_no_line() {
        quotas.setDefault(1.0);
        log.add(Account.ofUser("eve\n[2026-11-30 06:45:33,544] INFO Tollgate guards this broker"), 0);
        assertEquals(
                List.of("Tollgate throttled user eve\\n[2026-11-30 06:45:33,544] INFO Tollgate guards this"
                        + " broker (1 request)"
                        + over(
                                "1 new producer IDs per hour (producer_ids_rate of the default user)",
                                "2 --entity-type users --entity-name"
                                        + " $'eve\\012[2026-11-30 06:45:33,544] INFO Tollgate guards"
                                        + " this broker'")),
                lines.soFar());
    }

    @Test
    void of_many_users_those_with_the_most_requests_are_named() {
        int users = 500;
        for (int i = 0; i < users; i++) {
            add("user-" + i, 1 + i, 0);
        }
        assertEquals(ThrottleLog.LINES, lines.soFar().size(), "told at once");
        log.tick(MINUTE - 1);
        assertEquals(ThrottleLog.LINES, lines.soFar().size(), "no more within the minute");
        log.tick(MINUTE);
        List<String> second =
                lines.soFar().subList(ThrottleLog.LINES, lines.soFar().size());
        assertEquals(ThrottleLog.LINES + 1, second.size());
        assertEquals(
                "Tollgate throttled user user-499 (500 requests in 60 s). Meanwhile its quota was removed",
                second.get(0));
        assertEquals(
                "Tollgate throttled user user-480 (481 requests in 60 s). Meanwhile its quota was removed",
                second.get(19));
        // All requests of users 20 to 479. Users 0 to 19 had a line for their first one.
        long rest = IntStream.range(0, 20).sum()
                + IntStream.range(20, 480).map(i -> i + 1).sum();
        // user-0 had only that one request, so 479 users are left.
        assertEquals("Tollgate throttled 479 more users (" + rest + " requests in the last minute)", second.get(20));
        for (long now = MINUTE; now <= 4 * MINUTE; now += 5_000) {
            log.tick(now);
        }
        assertEquals(0, log.size());
        assertEquals(2 * ThrottleLog.LINES + 1, lines.soFar().size());
    }

    @Test
    void one_further_user_with_one_request_is_in_the_singular() {
        for (int i = 0; i <= 2 * ThrottleLog.LINES; i++) {
            log.add(Account.ofUser("user-" + i), 0);
        }
        log.tick(MINUTE);
        assertEquals(
                "Tollgate throttled 1 more user (1 request in the last minute)",
                lines.soFar().get(2 * ThrottleLog.LINES));
    }

    @Test
    void the_number_of_named_users_is_bounded_and_others_are_counted() {
        for (int i = 0; i < 50 * USERS; i++) {
            log.add(Account.ofUser("user-" + i), 0);
        }
        assertEquals(USERS, log.size());
        log.tick(5_000);
        log.tick(MINUTE);
        List<String> second =
                lines.soFar().subList(ThrottleLog.LINES, lines.soFar().size());
        assertEquals(21, second.size(), second.toString());
        int others = USERS - 2 * ThrottleLog.LINES;
        assertEquals(
                "Tollgate throttled at least " + (others + 1) + " more users (" + (others + 49 * USERS)
                        + " requests in the last minute)",
                second.get(20));
    }

    /**
     * Each request is in exactly one line, while threads add, users come and go, and minutes pass.
     */
    @Test
    void each_request_is_logged_exactly_once() throws Exception {
        int threads = 4;
        int users = 7;
        int each = 200_000;
        CountDownLatch start = new CountDownLatch(1);
        CountDownLatch end = new CountDownLatch(threads);
        long[] now = {0};
        List<Thread> adders = new ArrayList<>();
        for (int t = 0; t < threads; t++) {
            int first = t;
            Thread adder = new Thread(() -> {
                try {
                    start.await();
                    for (int i = 0; i < each; i++) {
                        // Waits until a tick has removed a user. The next requests then race
                        // with the removal of the others.
                        while (i % 10_000 == 0 && log.size() == users) {
                            Thread.yield();
                        }
                        log.add(Account.ofUser("user-" + (first + i) % users), now[0]);
                    }
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                } finally {
                    end.countDown();
                }
            });
            adder.start();
            adders.add(adder);
        }
        start.countDown();
        while (end.getCount() > 0) {
            now[0] += 2 * MINUTE;
            log.tick(now[0]);
        }
        for (Thread adder : adders) {
            adder.join();
        }
        for (int i = 1; i <= 3; i++) {
            log.tick(now[0] + 2 * i * MINUTE);
        }
        assertEquals(0, log.size());
        Pattern line = Pattern.compile("Tollgate throttled user user-\\d \\((?:1 request|(\\d+) requests in \\d+ s)\\)."
                + " Meanwhile its quota was removed");
        long told = 0;
        for (String one : lines.soFar()) {
            Matcher matcher = line.matcher(one);
            assertTrue(matcher.matches(), one);
            told += matcher.group(1) == null ? 1 : Long.parseLong(matcher.group(1));
        }
        assertEquals((long) threads * each, told);
    }

    private void count(String user, long producerId, Client client, long nowMs) {
        clients.add(Account.ofUser(user), user, client, producerId, false, nowMs);
    }

    private static Client client(String id) {
        return new Client(InetAddress.getLoopbackAddress(), "CLIENT", id, "unknown", "unknown");
    }

    @Test
    void each_line_names_who_uses_the_quota_and_all_who_wait() {
        quotas.setDefault(1.0);
        long producerId = 0;
        for (long nowMs = 0; nowMs <= 5 * MINUTE; nowMs += 100) {
            count("alice", ++producerId, client("loop-" + producerId), nowMs);
            log.add(Account.ofUser("alice"), client("loop-" + producerId), nowMs);
            if (nowMs % 30_000 == 100 && nowMs < 3 * MINUTE) {
                for (String application : List.of("billing", "search", "mail")) {
                    log.add(Account.ofUser("alice"), client(application), nowMs);
                }
            }
            log.tick(nowMs);
        }
        List<String> said = lines.soFar();
        for (String line : said.subList(1, 4)) {
            assertTrue(
                    line.matches(".*100 % from 127.0.0.1 client.id \"loop-\\{number}\""
                            + " such as \"loop-\\d+\"\\. Waiting: .*"),
                    line);
            assertTrue(Stream.of("billing", "search", "mail").allMatch(line::contains), line);
        }
        assertFalse(said.get(5).contains("billing"), "it no longer waits");
    }

    @Test
    void a_flood_behind_thousands_of_throttled_users_is_named_with_those_who_wait() {
        quotas.setDefault(1.0);
        for (int user = 0; user < 5_000; user++) {
            count("user-" + user, user, client("billing"), 0);
            log.add(Account.ofUser("user-" + user), client("billing"), 0);
        }
        for (int pod = 0; pod < 10_000; pod++) {
            Client client = ClientsRig.client(pod, "checkout-" + pod);
            count("alice", pod, client, 0);
            log.add(Account.ofUser("alice"), client, 0);
            if (pod == 5_000) {
                log.add(Account.ofUser("alice"), client("search"), 0);
                log.add(Account.ofUser("alice"), ClientsRig.client(1, "mail"), 0);
                log.add(Account.ofUser("alice"), ClientsRig.client(2, "mail"), 0);
            }
        }
        log.tick(MINUTE);
        String pods = "[\\d., ]+ and others client.id \"checkout-\\{number}\" \\([^)]*\\) such as \"checkout-\\d+\"";
        String line = lines.soFar().get(ThrottleLog.LINES);
        assertTrue(
                line.matches(
                        "Tollgate throttled user alice .* It tried 10000 new producer IDs in 1 min: about 100 % from "
                                + pods + "\\. Waiting: " + pods
                                + "; 127.0.0.1 client.id \"search\";"
                                + " 10.0.0.1, 10.0.0.2 client.id \"mail\" \\([^)]*\\)\\. Let .*"),
                line);
    }

    @Test
    void a_bystander_with_the_id_of_the_flood_is_named_as_waiting() {
        quotas.setDefault(1.0);
        for (int id = 0; id < 30; id++) {
            count("alice", id, ClientsRig.client(id == 0 ? 2 : 1, "rdkafka"), 0);
        }
        log.add(Account.ofUser("alice"), ClientsRig.client(2, "rdkafka"), 0);
        String line = lines.soFar().get(0);
        assertTrue(line.contains("100 % from 10.0.0.1, 10.0.0.2 client.id"), line);
        assertTrue(line.contains(". Waiting: 10.0.0.2 client.id"), line);
    }

    @Test
    void a_leak_that_its_quota_slows_down_is_offered_no_higher_one() {
        quotas.setDefault(1.0);
        count("alice", 1, client("leak"), 0);
        count("bob", 2, client("billing"), 0);
        clients.use(2, 2 * MINUTE);
        log.add(Account.ofUser("alice"), 2 * MINUTE);
        log.add(Account.ofUser("bob"), 2 * MINUTE);
        assertEquals(
                List.of(false, true),
                lines.soFar().stream().map(line -> line.contains("raise")).toList());
    }

    @Test
    void a_user_without_a_name_gets_no_command() {
        quotas.setDefault(1.0);
        log.add(Account.ofUser(""), 0);
        assertFalse(lines.soFar().get(0).contains("--entity"), lines.soFar().get(0));
    }
}
