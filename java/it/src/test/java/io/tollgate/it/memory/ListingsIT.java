package io.tollgate.it.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.PartitionFiles;
import io.tollgate.it.client.RawProducer;
import io.tollgate.it.client.TransactionalIds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Many clients ask for long lists at once, and read them late. The broker's heap must last. */
@Ci
class ListingsIT {
    private static final String TOPIC = "orders";
    private static final short VERSION = 0;
    private static final int CLIENTS = 24;

    // Each kind alone is within the stock limit of a heap of 128 MB, and so are both together.
    private static final int PRODUCERS = 200_000;
    private static final int IDS = 1_000;
    private static final int NAME_CHARACTERS = 10_000;

    /** A request for a list, and a function that tells its response's error and length. */
    private record Listing(ApiKeys api, ApiMessage request, Function<ByteBuffer, String> summary) {}

    private static final Listing ALL_IDS = ids(List.of());
    private static final Listing OPEN_IDS = ids(List.of("Ongoing"));
    private static final Listing ALL_PRODUCERS = producers();

    private static Listing ids(List<String> states) {
        return new Listing(
                ApiKeys.LIST_TRANSACTIONS, new ListTransactionsRequestData().setStateFilters(states), body -> {
                    var list = new ListTransactionsResponseData(new ByteBufferAccessor(body), VERSION);
                    return Errors.forCode(list.errorCode()) + " "
                            + list.transactionStates().size();
                });
    }

    private static Listing producers() {
        var request = new DescribeProducersRequestData();
        request.topics()
                .add(new DescribeProducersRequestData.TopicRequest()
                        .setName(TOPIC)
                        .setPartitionIndexes(List.of(0)));
        return new Listing(ApiKeys.DESCRIBE_PRODUCERS, request, body -> {
            var response = new DescribeProducersResponseData(new ByteBufferAccessor(body), VERSION);
            var list = response.topics().iterator().next().partitions().get(0);
            return Errors.forCode(list.errorCode()) + " "
                    + list.activeProducers().size();
        });
    }

    @ParameterizedTest
    @MethodSource("io.tollgate.it.agent.KafkaVersion#ends")
    void each_client_gets_a_whole_list_or_is_asked_to_repeat_its_request(KafkaVersion version) throws Exception {
        try (BrokerProcess broker = version.guarded("listings").heapMb(128).start()) {
            fill(broker);
            assertWholeOrRepeated(broker, ALL_IDS, IDS + 1, Errors.COORDINATOR_LOAD_IN_PROGRESS);
            assertWholeOrRepeated(broker, ALL_PRODUCERS, PRODUCERS, Errors.NOT_LEADER_OR_FOLLOWER);
            assertTrue(broker.log().contains("Tollgate asks a client to repeat"));
            assertEquals(0, Guarded.total(broker, "Faults"));
        }
    }

    private static void fill(BrokerProcess broker) throws Exception {
        TransactionLogFiles ids = new TransactionLogFiles(broker);
        broker.createTopic(TOPIC, 1);
        try (RawProducer client = connect(broker)) {
            TransactionalIds.await(client, "first");
        }
        broker.stop();
        ids.addPast(System.currentTimeMillis(), List.of("first"), IDS, "n".repeat(NAME_CHARACTERS));
        try (PartitionFiles files = new PartitionFiles(broker, TOPIC, 0)) {
            files.addProducers(PRODUCERS);
        }
        Files.delete(broker.data().resolve(".kafka_cleanshutdown"));
        broker.start();
        try (Admin admin = broker.admin()) {
            Topics.awaitLeaders(admin, TOPIC, 1);
            admin.describeTransactions(List.of("first")).all().get();
        }
    }

    private static void assertWholeOrRepeated(BrokerProcess broker, Listing listing, int length, Errors askAgain)
            throws Exception {
        String whole = "NONE " + length;
        // Together these would use up the allowance, if a sent response kept its heap.
        for (int i = 0; i < CLIENTS / 3; i++) {
            assertEquals(whole, ask(broker, listing));
        }
        List<RawProducer> clients = new ArrayList<>();
        try {
            for (int i = 0; i < CLIENTS; i++) {
                clients.add(connect(broker));
                clients.get(i).write(listing.api, VERSION, listing.request);
            }
            // A response that passes now stays unread, too, so the allowance must run out.
            Eventually.assertEquals(askAgain + " 0", () -> {
                clients.add(connect(broker));
                clients.get(clients.size() - 1).write(listing.api, VERSION, listing.request);
                return ask(broker, listing);
            });
            assertEquals("NONE 0", ask(broker, OPEN_IDS));
            // The other clients go without reading.
            Set<String> answers = new TreeSet<>();
            for (RawProducer client : clients.subList(0, CLIENTS / 2)) {
                answers.add(listing.summary.apply(client.read(listing.api, VERSION)));
            }
            assertTrue(Set.of(whole, askAgain + " 0").containsAll(answers), answers::toString);
        } finally {
            clients.forEach(RawProducer::close);
        }
        Eventually.assertEquals(whole, () -> ask(broker, listing));
    }

    private static String ask(BrokerProcess broker, Listing listing) throws IOException {
        try (RawProducer client = connect(broker)) {
            return listing.summary.apply(client.call(listing.api, VERSION, listing.request));
        }
    }

    private static RawProducer connect(BrokerProcess broker) throws IOException {
        return new RawProducer(broker, "", 120_000);
    }
}
