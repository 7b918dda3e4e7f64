package io.tollgate.kafka.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.config.Account;
import org.junit.jupiter.api.Test;

/** The text that says who uses a quota. */
class SharesTest extends ClientsRig {
    private String said() {
        return producers.describe(ALICE, nowMs);
    }

    @Test
    void clients_whose_ids_differ_only_in_a_number_count_as_one() {
        bring(14, i -> client(i, "producer-" + i));
        bring(5, i -> client(8, "billing-2"));
        bring(1, i -> client(9, "audit"));
        nowMs += 5 * MINUTE;
        assertEquals(
                "20 new producer IDs in 5 min: 70 % from 10.0.0.0, 10.0.0.1, 10.0.0.2 and others client.id"
                        + " \"producer-{number}\"" + JAVA + " such as \"producer-0\";"
                        + " 25 % from 10.0.0.8 client.id \"billing-2\"" + JAVA,
                said());
        assertEquals("", producers.describe(Account.ofUser("bob"), nowMs));
    }

    @Test
    void a_share_from_a_sample_says_so_and_weighs_each_period() {
        bring(30, i -> client(2, "billing"));
        nowMs += 3 * MINUTE;
        bring(970, i -> client(1, "checkout"));
        assertEquals("1000 new producer IDs in 3 min: about 97 % from 10.0.0.1 client.id \"checkout\"" + JAVA, said());
    }

    @Test
    void nobody_is_named_if_all_shares_are_small() {
        bring(20, i -> client(i, (char) ('a' + i) + "pp-name"));
        assertEquals("20 new producer IDs in 1 min: no client stands out", said());
    }

    @Test
    void ids_with_random_letters_count_by_their_first_word() {
        bring(20, i -> client(1, "notify-a" + (char) ('a' + i)));
        assertTrue(said().contains("100 % from 10.0.0.1 client.id \"notify-*\""), said());
    }

    @Test
    void a_producer_id_that_is_tried_again_counts_once() {
        for (int tried = 0; tried < 10 * 20; tried++) {
            producers.add(ALICE, "alice", client(1, "app"), tried % 20, true, nowMs);
        }
        bring(20, i -> client(1, "app"));
        assertTrue(said().startsWith("20 new producer IDs in 1 min: 100 % from 10.0.0.1"), said());
    }

    @Test
    void producer_ids_are_forgotten_after_half_an_hour() {
        bring(10, i -> client(1, "old"));
        nowMs += 20 * MINUTE;
        bring(1, i -> client(1, "new"));
        assertTrue(said().startsWith("11 new producer IDs in 20 min: 91 % from 10.0.0.1 client.id \"old\""), said());
        nowMs += 20 * MINUTE;
        assertTrue(said().startsWith("1 new producer IDs in 20 min: 100 % from 10.0.0.1 client.id \"new\""), said());
        nowMs += 20 * MINUTE;
        assertEquals("", said());
    }

    @Test
    void a_clients_text_is_cut_and_stays_text() {
        String id = "a\n\"\\\u202e$1b" + "\ud83d\ude00".repeat(500);
        bring(1, i -> new Client(client(1, "").address(), "CLIENT", id, "x), 99 % from \"", "1\n"));
        assertEquals(
                "1 new producer IDs in 1 min: 100 % from 10.0.0.1 client.id \"a\\n\\\"\\\\\\u202e$1b"
                        + "\ud83d\ude00".repeat(120) + "…\" (x???99???from?? 1?)",
                said());
    }
}
