package io.tollgate.kafka.report;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Client;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Whom {@link TopClients} names for a flood, however that is spread. */
class FloodsTest {
    private static final String JAVA = " (apache-kafka-java 4.4.0)";
    /** The address 10.255.0.1, which no pod has. */
    private static final int BYSTANDER = 0xff0001;

    private final TopClients clients = new TopClients();
    private final Random random = new Random(57);
    private long nextId;
    private int warnings;

    static Client client(int host, String id) {
        byte[] address = ByteBuffer.allocate(4).putInt(10 << 24 | host).array();
        return new Client(
                assertDoesNotThrow(() -> InetAddress.getByAddress(address)),
                "CLIENT",
                id,
                "apache-kafka-java",
                "4.4.0");
    }

    private void bring(String user, int producerIds, IntFunction<Client> client) {
        for (int i = 0; i < producerIds; i++) {
            warnings += clients.add(user, nextId++, client.apply(i), 0) ? 1 : 0;
        }
    }

    private void bring(int producerIds, IntFunction<Client> client) {
        bring("alice", producerIds, client);
    }

    private String said() {
        return clients.describe("alice", 0).replaceFirst(".*? min: ", "");
    }

    private String word(String alphabet, int length) {
        return IntStream.range(0, length)
                .mapToObj(i -> Character.toString(alphabet.charAt(random.nextInt(alphabet.length()))))
                .collect(Collectors.joining());
    }

    private String randomWord() {
        return word("aeiou", 1) + word("abcdefghijklmnopqrstuvwxyz", 11);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 100, 128, 129, 1_000, 10_000, 50_000})
    void an_application_is_named_with_the_number_of_its_addresses(int pods) {
        bring(60, i -> client(BYSTANDER, "billing"));
        bring(Math.max(3_000, pods), i -> client(i % pods, "checkout"));
        Matcher line = Pattern.compile(
                        "\\d+ % from (about )?(\\d+) addresses \\(.*10\\.0\\..*\\) client.id \"checkout\""
                                + Pattern.quote(JAVA))
                .matcher(said());
        assertTrue(line.matches(), said());
        boolean isExact = pods <= Addresses.COUNTERS;
        assertEquals(isExact, line.group(1) == null, said());
        assertEquals(pods, Integer.parseInt(line.group(2)), isExact ? 0 : 0.15 * pods, said());
        assertEquals(isExact, clients.dropped() == 0);
        assertEquals(1, warnings);
    }

    @ParameterizedTest
    @CsvSource({
        "checkout-HASH-POD, checkout-*",
        "checkout-POD, checkout-*",
        "checkout-NUMBER, checkout-*",
        "producer-checkout-HASH-POD-NUMBER, producer-checkout-*",
        "checkout-HASH-POD.shop.svc-producer, checkout-*.shop.svc-producer",
        "UUID, *",
        "checkout_UUID_NUMBER, checkout_*",
        "ip-10-0-NUMBER-NUMBER.internal, ip-*.internal",
        "the-checkout-service-of-the-shop-in-the-western-part-of-our-europe-HASH-POD,"
                + " the-checkout-service-of-the-shop-in-the-western-part-of-our-europe-*…"
    })
    void the_generated_parts_of_an_id_do_not_split_an_application(String format, String pattern) {
        String ofKubernetes = "bcdfghjklmnpqrstvwxz2456789";
        bring(2_000, i -> {
            String id = format.replace("HASH", word(ofKubernetes, 10))
                    .replace("POD", word(ofKubernetes, 5))
                    .replace("NUMBER", Integer.toString(random.nextInt(100_000)))
                    .replace("UUID", new UUID(random.nextLong(), random.nextLong()).toString());
            return client(1, id);
        });
        String group = "100 % from 10.0.0.1 client.id \"" + pattern + "\"" + JAVA;
        assertTrue(said().matches(Pattern.quote(group) + " such as \"[^*\"]+\""), said());
    }

    @Test
    void other_words_and_other_libraries_are_other_applications() {
        bring(50, i -> client(1, "shop-checkout-" + i));
        bring(30, i -> client(1, "shop-billing-" + i));
        bring(20, i -> new Client(client(1, "").address(), "CLIENT", "shop-billing-" + i, "librdkafka", "2.16.0"));
        assertEquals(
                "50 % from 10.0.0.1 client.id \"shop-checkout-*\"" + JAVA + " such as \"shop-checkout-N\""
                        + ", 30 % from 10.0.0.1 client.id \"shop-billing-*\"" + JAVA + " such as \"shop-billing-N\""
                        + ", 20 % from 10.0.0.1 client.id \"shop-billing-*\" (librdkafka 2.16.0)"
                        + " such as \"shop-billing-N\"",
                said().replaceAll("-\\d+\"", "-N\""));
    }

    @Test
    void an_id_that_never_varies_is_shown_whole_among_others_of_its_pattern() {
        bring(50, i -> client(1, "tenant-" + i));
        bring(9_900, i -> client(1, "tenant-4711"));
        bring(50, i -> client(1, "tenant-" + i));
        assertEquals("100 % from 10.0.0.1 client.id \"tenant-*\"" + JAVA + " such as \"tenant-4711\" (99 %)", said());
    }

    @Test
    void the_whole_id_is_escaped_and_cut_too() {
        bring(3, i -> client(1, i % 2 + "\"\n" + "-".repeat(1_000)));
        assertTrue(said().endsWith(" such as \"0\\\"\\n" + "-".repeat(76) + "…\" (67 %)"), said());
    }

    @Test
    void ids_that_fit_no_pattern_are_named_by_their_first_word() {
        bring(60, i -> client(BYSTANDER, "billing"));
        bring(20_000, i -> client(i % 100, "checkout-" + randomWord()));
        assertTrue(
                said().matches("100 % from 100 addresses \\(such as [^)]*\\) client.id \"checkout\\*\" [^,]*"), said());
        assertEquals(1, warnings);
    }

    @ParameterizedTest
    @ValueSource(strings = {"checkout-", "shop.checkout_", "checkout", ""})
    void ids_that_end_in_random_letters_get_the_early_warning(String beginning) {
        bring(500, i -> client(BYSTANDER, "billing"));
        bring(800, i -> client(1, beginning + randomWord()));
        assertEquals(0, warnings);
        bring(400, i -> client(1, beginning + randomWord()));
        assertEquals(1, warnings);
        assertTrue(said().matches(".* such as \"" + beginning + "[a-z]{12}\".*"), said());
    }

    @Test
    void so_do_pods_that_each_keep_their_random_letters() {
        String[] ids = IntStream.range(0, 100)
                .mapToObj(i -> "checkout-" + randomWord())
                .toArray(String[]::new);
        bring(1_100, i -> client(i % 100, ids[i % 100]));
        assertEquals(1, warnings);
    }

    @Test
    void a_neighbour_with_a_plain_id_does_not_hide_a_larger_flood_with_random_letters() {
        bring(900, i -> i % 3 == 0 ? client(BYSTANDER, "billing") : client(1, "checkout-" + randomWord()));
        assertTrue(said().matches("at least 6\\d % from 10.0.0.1 client.id \"checkout\\*\".*"), said());
    }

    @Test
    void random_ids_do_not_hide_an_address() {
        bring(20_000, i -> i % 50 == 0 ? client(BYSTANDER, "billing") : client(7, randomWord()));
        String named = "100 % from 2 addresses (98 % from 10.0.0.7) client.id \"*\"";
        assertTrue(said().matches(Pattern.quote(named) + "; many client IDs look random, such as \"\\w{12}\""), said());
        assertEquals(1, warnings);
    }

    /** The bystander brings more than any pod, or less. It comes first, last, or all the time. */
    @ParameterizedTest
    @CsvSource({"1, 60", "2, 60", "3, 1", "100, 1", "100, 60", "100, 250", "1000, 60", "10000, 60", "10000, 250"})
    void a_bystander_with_the_same_default_id_is_not_named(int pods, int ofBystander) {
        for (String when : new String[] {"first", "last", "throughout"}) {
            int all = 3_000 + ofBystander;
            bring(when, all, i -> {
                boolean isBystander = switch (when) {
                    case "first" -> i < ofBystander;
                    case "last" -> i >= 3_000;
                    default -> i % (all / ofBystander) == 0;
                };
                return client(isBystander ? BYSTANDER : random.nextInt(pods), "producer-" + i);
            });
            String said = clients.describe(when, 0);
            assertTrue(said.contains(" 10.0.") && said.contains("\"producer-*\""), said);
            assertFalse(said.contains("10.255."), said);
        }
    }

    @Test
    void one_flooding_address_is_found_among_ten_thousand_with_its_id() {
        bring(30_000, i -> client(i % 3 == 0 ? 1 + i / 3 : 0, "rdkafka"));
        assertTrue(said().matches("100 % from about \\d+ addresses \\(67 % from 10.0.0.0\\) client.id .*"), said());
    }

    @Test
    void a_bystander_with_a_large_share_does_not_stand_for_the_pods() {
        bring(150, i -> client(BYSTANDER, "rdkafka"));
        bring(850, i -> client(i % 50, "rdkafka"));
        assertTrue(said().startsWith("100 % from 51 addresses (15 % from 10.255.0.1, others such as 10.0.0."), said());
    }

    @ParameterizedTest
    @CsvSource({"12, no client stands out", "40, at least 96 % from 40 addresses client.id \"*\""})
    void nobody_is_named_if_all_shares_are_small(int applications, String text) {
        String[] ids =
                IntStream.range(0, applications).mapToObj(i -> randomWord()).toArray(String[]::new);
        bring(480, i -> client(i % applications, ids[i % applications]));
        assertEquals(text, said());
    }

    @Test
    void each_printed_share_is_true_and_large_and_no_large_one_is_missed() {
        Pattern share = Pattern.compile("(at least )?(\\d+) % from [\\d.]+ client.id \"(\\w+)\"");
        int inexact = 0;
        for (int run = 0; run < 300; run++) {
            String[] ids = IntStream.range(0, 1 + random.nextInt(100))
                    .mapToObj(i -> randomWord())
                    .toArray(String[]::new);
            int all = 1 + random.nextInt(2_000);
            int calm = random.nextInt(all);
            Map<String, Integer> exact = new HashMap<>();
            bring("user" + run, all, i -> {
                int which = (int) (ids.length * Math.pow(random.nextDouble(), i < calm ? 0.5 : 8));
                exact.merge(ids[which], 1, Integer::sum);
                return client(which, ids[which]);
            });
            String said = clients.describe("user" + run, 0);
            assertTrue(said.startsWith(all + " new producer IDs"), said);
            for (Matcher found = share.matcher(said); found.find(); ) {
                double percent = 100.0 * exact.remove(found.group(3)) / all;
                int printed = Integer.parseInt(found.group(2));
                boolean isBound = found.group(1) != null;
                inexact += isBound ? 1 : 0;
                assertTrue(percent >= 10, said);
                assertTrue(isBound ? printed <= percent : printed == Math.round(percent), percent + ": " + said);
                assertTrue(percent - printed < 1 + 100.0 / Tally.GROUPS, percent + ": " + said);
            }
            assertTrue(exact.values().stream().allMatch(count -> 3 * count < all), said);
        }
        assertTrue(inexact > 0, "some shares were only bounds");
    }

    @Test
    void producer_ids_count_whatever_their_bits_are() {
        for (long i = 0; i < 900; i++) {
            clients.add("alice", i << 20, client(1, "checkout"), 0);
        }
        bring(100, i -> client(2, "billing"));
        assertTrue(said().startsWith("90 % from 10.0.0.1 "), said());
    }

    @Test
    void a_flood_is_named_behind_twenty_thousand_other_users() {
        for (int user = 0; user < 20_000; user++) {
            bring("user-" + user, 1, i -> client(BYSTANDER, "billing"));
            if (user == 2_000) {
                assertEquals(0, clients.dropped());
            }
            if (user >= 18_000) {
                bring(1, i -> client(1, "checkout"));
            }
        }
        assertEquals(
                "2000 new producer IDs in 1 min: 100 % from 10.0.0.1 client.id \"checkout\"" + JAVA,
                clients.describe("alice", 0));
        assertEquals(1, warnings);
        assertTrue(clients.dropped() > 10_000);
    }

    @Test
    void an_application_with_a_user_for_each_pod_is_named_among_all_users() {
        for (int pod = 0; pod < 5_000; pod++) {
            Client client = client(pod, "checkout-" + pod);
            bring("user-" + pod, 2, i -> client);
        }
        String said = clients.describe(TopClients.ALL_USERS, 0);
        assertTrue(said.matches("10000 new .* 100 % from about \\d{4} addresses .* \"checkout-\\*\" .*"), said);
    }

    @Test
    void a_clients_text_stays_text() {
        String id = "a\nb\u202e$1" + "\ud83d\ude00".repeat(50);
        bring(1, i -> new Client(client(1, "").address(), "CLIENT", id, "x), 99 % from \"", "1\n"));
        assertEquals(
                "100 % from 10.0.0.1 client.id \"a\\nb\\u202e$1" + "\ud83d\ude00".repeat(36)
                        + "…\" (x???99???from?? 1?)",
                said());
    }
}
