package io.tollgate.it.frameworks;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.Store;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.TransactionalIds;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.apache.kafka.common.protocol.Errors;

/**
 * One-shot producers and transactional IDs from the address of the real clients, so that these have
 * to wait with them.
 */
final class TurnTaker implements AutoCloseable {
    private static final String TOPIC = "flooded";
    private static final int PARTITIONS = 20;
    /** A turn with these holds up the others for about a second and a half. */
    private static final int PARTITIONS_OF_TURN = 2;

    /** With such a name, a packed ID takes as much as a usual one that is not packed. */
    private static final int NAME_CHARACTERS = 400;

    private static final int MOST_PRODUCERS = 20_000;
    private static final int BACKOFF_MS = 40;
    /** The flood leaves the turns to a client when that has been refused so often. */
    private static final int ENOUGH_REFUSALS = 2;

    private interface Request {
        void send() throws Exception;
    }

    private final BrokerProcess broker;
    private BatchSender sender;
    /** Far above the IDs that the broker gives to the clients. */
    private long nextId = 1_000_000;

    private long ownRefusals;
    private volatile boolean isClientRunning;

    TurnTaker(BrokerProcess broker) throws Exception {
        this.broker = broker;
        broker.createTopic(TOPIC, PARTITIONS);
        this.sender = new BatchSender(broker, "", "127.0.0.1");
    }

    /** Blocks the store for good, because a broker otherwise refuses no entries. */
    void untilRefused() throws Exception {
        Store.block(broker);
        TransactionalIds.await(sender.connection(), "flood");
        untilRefused(this::askForTransactionalId);
        untilRefused(() -> send(PARTITIONS));
    }

    private void untilRefused(Request request) throws Exception {
        long before = ownRefusals;
        for (int producers = 0; ownRefusals == before; producers++) {
            assertTrue(producers < MOST_PRODUCERS, "the flood is not refused");
            request.send();
        }
    }

    /**
     * Runs a client, and takes the turns from it at first.
     *
     * @return how many of the client's requests the heap's budget refused
     */
    long beside(Callable<?> client, boolean isTransactional) throws Exception {
        Request request = isTransactional ? this::askForTransactionalId : () -> send(PARTITIONS_OF_TURN);
        untilRefused(request);
        long before = refusalsOfOthers();
        FutureTask<Void> turns = new FutureTask<>(() -> {
            while (isClientRunning && refusalsOfOthers() < before + ENOUGH_REFUSALS) {
                // After a refused batch, the broker reads the next request only when a turn is due.
                request.send();
            }
            return null;
        });
        isClientRunning = true;
        new Thread(turns, "flood").start();
        try {
            client.call();
        } finally {
            isClientRunning = false;
            turns.get();
        }
        return refusalsOfOthers() - before;
    }

    private void send(int partitions) throws Exception {
        if (!sender.send(TOPIC, partitions, nextId++, 0).passed()) {
            ownRefusals++;
        }
    }

    private void askForTransactionalId() throws Exception {
        short error = TransactionalIds.ask(
                        sender.connection(), TransactionalIds.incompressible("flood-", nextId++, NAME_CHARACTERS))
                .errorCode();
        if (error == Errors.COORDINATOR_LOAD_IN_PROGRESS.code()) {
            ownRefusals++;
            leaveMutedConnection();
        }
    }

    /**
     * When earlier IDs leave the ledger, 30 new ones can pass at once. If the flood were muted
     * then, all producers of a client could start without a refusal.
     */
    private void leaveMutedConnection() throws Exception {
        sender.close();
        Thread.sleep(BACKOFF_MS);
        sender = new BatchSender(broker, "", "127.0.0.1");
    }

    private long refusalsOfOthers() throws Exception {
        return Guarded.total(broker, "HeapRefusals") - ownRefusals;
    }

    @Override
    public void close() {
        sender.close();
    }
}
