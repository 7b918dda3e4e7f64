package io.tollgate.kafka.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.config.ClientQuotas.Users;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Single rules of the verdict on leaks. {@code FleetsTest} draws whole fleets. */
class JudgeTest extends ClientsRig {
    private final Random random = new Random(57);

    private List<String> named() {
        return producers.leaks().stream().map(Leak::label).toList();
    }

    private String word(String alphabet, int length) {
        return random.ints(length, 0, alphabet.length())
                .mapToObj(index -> alphabet.substring(index, index + 1))
                .collect(Collectors.joining());
    }

    private String randomWord() {
        return word("aeiou", 1) + word("abcdefghijklmnopqrstuvwxyz", 11);
    }

    @ParameterizedTest
    @CsvSource({
        "checkout-7d9f8b6c5-SUFFIX, checkout-{pod}",
        "checkout-SUFFIX, checkout-{suffix}",
        "mail-https-NUMBER, mail-https-{number}",
        "s3-eu1-NUMBER, s3-eu1-{number}",
        "checkout-7d9f8b6c5-x2x7z-producer-NUMBER, checkout-7d9f8b6c5-x2x7z-producer-{number}",
        "store-UUID-StreamThread-1-producer, store-{uuid}-StreamThread-1-producer",
        "ip-10-0-0-BYTE.internal, ip-{ip}.internal",
        "HEX-feed, {hex}-feed",
        "a*{uuid}-NUMBER, a\\*\\{uuid}-{number}"
    })
    void only_the_parts_that_have_varied_become_wildcards(String format, String name) {
        bring(
                1_000,
                i -> client(
                        1,
                        format.replace("SUFFIX", word("bcdfghjklmnpqrstvwxz2456789", 5))
                                .replace("NUMBER", Integer.toString(i))
                                .replace("BYTE", Integer.toString(i % 256))
                                .replace("HEX", word("0123456789abcdef", 8))
                                .replace("UUID", new UUID(random.nextLong(), random.nextLong()).toString())));
        assertEquals(List.of(name), named());
    }

    @Test
    void one_tenant_that_leaks_is_named_alone_among_others_at_its_address() {
        bring(1_000, i -> client(1, "tenant-" + (i % 50 == 0 ? i : 4711)));
        assertEquals(List.of("tenant-4711"), named());
    }

    @Test
    void a_deployment_of_thousands_is_no_leak_but_ten_times_as_many_are() {
        bring(5_000, i -> client(i, "checkout"));
        forMinutes(20, () -> {});
        assertEquals(List.of(), named());
        bring(50_000, i -> client(i, "checkout"));
        forMinutes(1, () -> {});
        assertEquals(List.of("checkout"), named());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void producers_that_keep_coming_are_a_leak_unless_they_go_on_writing(boolean write) {
        forMinutes(14, () -> {
            LongStream.range(0, write ? nextId : 0).forEach(id -> producers.use(id, nowMs));
            bring(40, i -> client((int) nextId, "checkout"));
        });
        assertEquals(write ? List.of() : List.of("checkout"), named());
    }

    @Test
    void a_verdict_ends_when_its_producers_write_again() {
        bring(1_000, i -> client(1, "checkout"));
        assertEquals(List.of("checkout"), named());
        nowMs += MINUTE;
        LongStream.range(0, nextId).forEach(id -> producers.use(id, nowMs));
        producers.judge(false, nowMs);
        assertEquals(List.of(), named());
    }

    @Test
    void a_verdict_outlasts_its_leak_by_a_quarter_of_an_hour_and_spares_the_next_deployment() {
        bring(1_000, i -> client(1, "checkout"));
        forMinutes(14, () -> {});
        assertEquals(List.of("checkout"), named());
        forMinutes(1, () -> {});
        assertEquals(List.of(), named());
        forMinutes(1, () -> bring(100, i -> client(1, "checkout")));
        assertEquals(List.of(), named());
    }

    @Test
    void a_stopped_leak_stays_named_while_it_is_refused_and_gives_way_to_a_smaller_one() {
        bring(5_000, i -> client(1, "checkout"));
        bring(1_000, i -> client(2, "billing"));
        assertEquals(List.of("checkout", "billing"), named());
        quotas.setOfClient(Users.named("alice"), "checkout", 100.0);
        forMinutes(1, () -> {});
        assertEquals(List.of("billing", "checkout"), named());
        forMinutes(120, () -> producers.add(ALICE, "alice", client(1, "checkout"), nextId++, true, nowMs));
        assertEquals(List.of("checkout"), named());
    }

    @Test
    void a_leak_that_has_paused_gives_way_to_a_smaller_one_and_is_not_named_again() {
        bring(5_000, i -> client(1, "checkout"));
        forMinutes(6, () -> {});
        bring(1_000, i -> client(2, "billing"));
        assertEquals(List.of("billing", "checkout"), named());
        forMinutes(20, () -> {
            bring(20, i -> client(3, "cron"));
            assertTrue(List.of("billing", "checkout").containsAll(named()), named()::toString);
        });
    }

    @Test
    void a_burst_among_a_users_steady_producers_does_not_outlive_its_verdict() {
        for (int minute = 0; minute < 45; minute++) {
            bring(minute == 20 ? 1_100 : 0, i -> client(1, "checkout-app"));
            forMinutes(1, () -> bring(20, i -> client(3, "cron")));
            assertTrue(List.of("checkout-app").containsAll(named()), named()::toString);
        }
    }

    @Test
    void a_leak_keeps_its_topic_and_its_place_beside_one_of_its_size() {
        bring(1_000, i -> client(1, "checkout").writingTo(i % 10 == 0 ? "audit" : "orders"));
        forMinutes(10, () -> {
            bring(1_000, i -> client(1, "checkout").writingTo(i % 3 == 0 ? "orders" : "audit"));
            bring(1_500, i -> client(2, "billing"));
        });
        assertEquals(List.of("checkout", "billing"), named());
        assertEquals("orders", producers.leaks().get(0).topic());
    }

    @ParameterizedTest
    @ValueSource(strings = {"checkout-", "shop.checkout_", "checkout", ""})
    void ids_with_random_letters_are_a_leak_without_a_name(String beginning) {
        bring(1_500, i -> client(1, beginning + randomWord()));
        assertEquals(List.of(ClientIds.firstWordOf(beginning) + "*"), named());
        assertTrue(producers.leaks().get(0).describe().matches(".* such as \"" + beginning + "[a-z]{12}\""));
    }

    @Test
    void so_are_pods_that_each_keep_their_random_letters() {
        List<String> ids = IntStream.range(0, 100)
                .mapToObj(i -> "checkout-" + randomWord())
                .toList();
        forMinutes(14, () -> bring(100, i -> client(i, ids.get(i))));
        assertEquals(List.of("checkout-*"), named());
    }

    /**
     * 50 applications are deployed every two hours, twice in a row, and start five jobs a minute.
     */
    @Test
    void hours_with_many_deployments_and_short_jobs_are_no_leak() {
        List<String> ids = IntStream.range(0, 50).mapToObj(i -> randomWord()).toList();
        bring(50, i -> client(i, ids.get(i)));
        forMinutes(300, () -> {
            long minute = nowMs / MINUTE % 120;
            bring(50 * (minute == 0 || minute == 15 ? 45 : 5), i -> client(i % 50, ids.get(i % 50)));
            assertEquals(List.of(), named());
        });
    }

    @Test
    void an_application_with_a_user_for_each_pod_is_one_leak() {
        forMinutes(
                14,
                () -> IntStream.range(0, 50)
                        .forEach(pod -> bring("user-" + nextId, 1, i -> client((int) nextId, "checkout-" + nextId))));
        assertEquals(
                List.of("client.id \"checkout-{number}\" of several users"),
                producers.leaks().stream().map(Leak::title).toList());
    }

    @Test
    void neither_many_users_nor_random_ids_hide_a_leak() {
        for (int user = 0; user < 20_000; user++) {
            bring("user-" + user, 1, i -> client(2, randomWord()));
            bring(user % 20 == 0 ? 1 : 0, i -> client(1, "checkout"));
        }
        assertEquals(List.of("checkout"), named());
        assertTrue(producers.evicted() > 10_000);
    }

    @Test
    void the_others_with_the_leaks_id_are_named_however_long_ago_they_started() {
        Client other = new Client(client(1, "").address(), "CLIENT", "producer-1", "apache-kafka-java", "3.9.0");
        producers.addOld("alice", other.writingTo("bills"), 7_000_000, nowMs);
        bring(1, i -> client(2, "producer-1").writingTo("orders"));
        bring(1, i -> client(3, "producer-sink").writingTo("orders"));
        bring("bob", 1, i -> client(4, "producer-1").writingTo("orders"));
        forMinutes(600, () -> {
            LongStream.of(0, 1, 2, 7_000_000).forEach(id -> producers.use(id, nowMs));
            producers.sweep(nowMs);
        });
        bring(1_000, i -> client(1, "producer-" + i).writingTo("orders"));
        assertEquals(
                "10.0.0.1 client.id \"producer-1\" (apache-kafka-java 3.9.0) in topic bills;"
                        + " 10.0.0.2 client.id \"producer-1\"" + JAVA + " in topic orders",
                producers.leaks().get(0).others());
    }
}
