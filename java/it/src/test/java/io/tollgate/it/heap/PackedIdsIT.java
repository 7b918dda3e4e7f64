package io.tollgate.it.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.BesideOtherClasses;
import io.tollgate.it.MainPromise;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.ClientRun;
import io.tollgate.it.client.Coordination;
import io.tollgate.it.client.Coordination.Grant;
import io.tollgate.it.client.Coordination.Pending;
import io.tollgate.it.client.RawProducer;
import io.tollgate.it.client.TransactionalIds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A coordinator that packs each transactional ID answers like a stock twin. Half of all lookups of
 * a finished ID race with its packing.
 */
@MainPromise
@BesideOtherClasses
class PackedIdsIT {
    private static final String TOPIC = "orders";
    private static final int IDS = 20;
    private static final int STEPS = 600;
    private static final int LONG_TIMEOUT_MS = 900_000;

    @ParameterizedTest
    @MethodSource("io.tollgate.it.agent.KafkaVersion#supportedWithKraft")
    void epochs_fencing_timeouts_lists_loads_and_expiry_are_those_of_a_stock_broker(KafkaVersion version)
            throws Exception {
        List<String> ofStock;
        List<String> stockRestart;
        int stockRetries;
        try (BrokerProcess broker = settings(version).agent(null).start();
                Client client = new Client(broker)) {
            ofStock = client.runScript();
            stockRetries = client.retries;
            stockRestart = restart(broker);
        }
        try (BrokerProcess broker = settings(version)
                .jvmArgument("-Dtollgate.test.unpacked.bytes=0")
                .jvmArgument("-Dtollgate.test.retire=true")
                .start()) {
            try (Client client = new Client(broker)) {
                assertEquals(ofStock, client.runScript());
                int races = client.retries - stockRetries;
                ClientRun.tell("  %s: %d equal answers, and %d forced races", version, ofStock.size(), races);
                assertTrue(races > STEPS / 10, "only " + races + " races");
            }
            assertEquals(0, Guarded.total(broker, "Faults"));

            assertEquals(stockRestart, restart(broker));
            List<String> open = list(broker, TransactionState.ONGOING);
            long finished = list(broker).size() - open.size();
            Eventually.assertEquals(finished, () -> Guarded.total(broker, "PackedTransactionalIds"));

            Guarded.append(broker, "transactional.id.expiration.ms", "1");
            Guarded.append(broker, "transaction.remove.expired.transaction.cleanup.interval.ms", "200");
            broker.restart();
            Eventually.assertEquals(open, () -> list(broker));
            Eventually.assertEquals(0L, () -> Guarded.total(broker, "PackedTransactionalIds"));
            assertEquals(0, Guarded.total(broker, "Faults"));
            assertEquals(0, Guarded.total(broker, "PartsOff"));
            assertEquals(
                    List.of(),
                    broker.log()
                            .lines()
                            .filter(line -> line.contains("IllegalStateException"))
                            .toList());
        }
    }

    private static BrokerBuilder settings(KafkaVersion version) {
        return version.guarded("packed-ids")
                .property("transaction.state.log.num.partitions", "3")
                .property("transaction.abort.timed.out.transaction.cleanup.interval.ms", "200")
                .property("broker.heartbeat.interval.ms", "300");
    }

    /**
     * Restarts the broker, and returns for each ID its state and whether that has changed at all.
     * Kafka 3.5 itself drops the start time of an ID's last transaction.
     */
    private static List<String> restart(BrokerProcess broker) throws Exception {
        List<String> before;
        try (Client client = new Client(broker)) {
            before = client.describeAll();
        }
        broker.restart();
        try (Client client = new Client(broker)) {
            return client.describeAll().stream()
                    .map(id -> before.contains(id) + " " + id.replaceAll("(StartTimeMs|producerId)=-?\\d+", ""))
                    .toList();
        }
    }

    private static List<String> list(BrokerProcess broker, TransactionState... states) throws Exception {
        try (Admin admin = broker.admin()) {
            // Only this request waits until the broker has begun to load its partitions.
            admin.describeTransactions(List.of("open")).all().get();
            return admin
                    .listTransactions(new ListTransactionsOptions().filterStates(List.of(states)))
                    .all()
                    .get()
                    .stream()
                    .map(id -> id.transactionalId() + " " + id.state())
                    .sorted()
                    .toList();
        }
    }

    /** Sends the same requests to any broker, and notes the responses. */
    private static final class Client implements AutoCloseable {
        private final BrokerProcess broker;
        private final RawProducer connection;
        private final List<String> notes = new ArrayList<>();
        /** The latest grant of each ID, and the one before. */
        private final Map<String, List<Grant>> grants = new HashMap<>();

        private int retries;

        Client(BrokerProcess broker) throws Exception {
            this.broker = broker;
            this.connection = new RawProducer(broker, "", 60_000);
        }

        List<String> runScript() throws Exception {
            broker.createTopic(TOPIC, 1);
            for (int n = 0; n < IDS; n++) {
                var first = TransactionalIds.await(connection, name(n));
                Grant grant = new Grant(Errors.NONE, first.producerId(), first.producerEpoch());
                grants.put(name(n), List.of(grant, grant));
                step(name(n), true, id -> id.init(LONG_TIMEOUT_MS));
            }
            Random random = new Random(1);
            for (int n = 0; n < STEPS; n++) {
                drawStep(random);
            }
            timeOut();
            TransactionalIds.await(connection, "open");
            Grant open = step("open", false, id -> id.init(LONG_TIMEOUT_MS));
            step("open", false, id -> id.add(open, TOPIC));
            notes.add(list(broker).toString());
            notes.add(list(broker, TransactionState.ONGOING).toString());
            notes.add(list(broker, TransactionState.COMPLETE_COMMIT, TransactionState.EMPTY)
                    .toString());
            return notes;
        }

        private static String name(int number) {
            return (number % 4 == 0 ? "\u20ac-sink-" : "orders-sink-") + number;
        }

        private void drawStep(Random random) throws Exception {
            String name = name(random.nextInt(IDS));
            // An earlier grant is that of a zombie, or of a client that repeats its EndTxn.
            Grant as = grants.get(name).get(random.nextInt(4) == 0 ? 1 : 0);
            boolean commits = random.nextInt(4) > 0;
            boolean isNew = random.nextBoolean() && !broker.kafkaVersion().startsWith("3.");
            switch (random.nextInt(6)) {
                case 0 -> step(name, true, id -> id.init(LONG_TIMEOUT_MS));
                case 1, 2 -> step(name, true, id -> id.add(as, TOPIC));
                default ->
                    step(name, true, id -> id.end(as, commits, isNew ? Coordination.NEW_END : Coordination.OLD_END));
            }
        }

        private void timeOut() throws Exception {
            Coordination late = new Coordination(connection, name(0));
            Grant grant = step(late.id(), false, id -> id.init(1));
            assertEquals(Errors.NONE, untilDecided(() -> late.add(grant, TOPIC)).error());
            Eventually.assertEquals("CompleteAbort", () -> late.describe().transactionState());
            step(late.id(), false, id -> id.end(grant, true, Coordination.OLD_END));
        }

        private interface Request {
            Pending<Grant> send(Coordination id) throws Exception;
        }

        private Grant step(String name, boolean keepsGrant, Request request) throws Exception {
            Coordination id = new Coordination(connection, name);
            boolean wasOpen = id.describe().transactionState().equals("Ongoing");
            int before = retries;
            Grant grant = untilDecided(() -> request.send(id));
            // Kafka itself asks for retries while it aborts an open transaction.
            retries = wasOpen ? before : retries;
            if (keepsGrant
                    && grant.error() == Errors.NONE
                    && grant.epoch() > grants.get(name).get(0).epoch()) {
                grants.put(name, List.of(grant, grants.get(name).get(0)));
            }
            while (id.describe().transactionState().startsWith("Prepare")) {
                Thread.sleep(1);
            }
            notes.add(name + " " + grant.error() + " " + grant.epoch() + " " + stateOf(id));
            return grant;
        }

        private Grant untilDecided(Callable<Pending<Grant>> request) throws Exception {
            Grant grant = request.call().await();
            for (;
                    grant.error() == Errors.CONCURRENT_TRANSACTIONS;
                    grant = request.call().await()) {
                retries++;
                Thread.sleep(1);
            }
            return grant;
        }

        /** Leaves out the times and the producer ID, which differ between brokers. */
        private static String stateOf(Coordination id) throws Exception {
            return id.describe().setProducerId(0).setTransactionStartTimeMs(0).toString();
        }

        List<String> describeAll() throws Exception {
            List<String> all = new ArrayList<>();
            for (int n = 0; n < IDS; n++) {
                Coordination id = new Coordination(connection, name(n));
                Eventually.assertEquals(Errors.NONE.code(), () -> id.describe().errorCode());
                all.add(id.describe().toString());
            }
            return all;
        }

        @Override
        public void close() {
            connection.close();
        }
    }
}
