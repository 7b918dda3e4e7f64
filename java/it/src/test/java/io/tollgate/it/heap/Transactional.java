package io.tollgate.it.heap;

import static io.tollgate.it.heap.Heap.FLOODED;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.it.agent.Eventually;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.BatchSender.Stored;
import io.tollgate.it.client.TransactionalIds;
import io.tollgate.it.versions.OldTransaction;
import java.io.IOException;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;

/** A transactional producer that writes to the first partitions of the flooded topic. */
final class Transactional {
    /** The most that Kafka allows. No transaction of a test may end by itself. */
    private static final int TIMEOUT_MS = 900_000;

    private static final short INIT_VERSION = 4;

    private final BatchSender client;
    private final OldTransaction transaction;
    private final int partitions;
    private int sequence;

    Transactional(BatchSender client, String id, InitProducerIdResponseData granted, int partitions) {
        this.client = client;
        this.transaction = new OldTransaction(client.connection(), id, granted.producerId(), granted.producerEpoch());
        this.partitions = partitions;
    }

    /** Waits for the coordinator, and fences an earlier producer with this ID. */
    static Transactional start(BatchSender client, String id) throws Exception {
        return start(client, id, 1);
    }

    static Transactional start(BatchSender client, String id, int partitions) throws Exception {
        TransactionalIds.await(client.connection(), id);
        InitProducerIdResponseData granted = ask(client, id);
        assertEquals(Errors.NONE, Errors.forCode(granted.errorCode()));
        return new Transactional(client, id, granted, partitions);
    }

    static InitProducerIdResponseData ask(BatchSender client, String id) throws IOException {
        return TransactionalIds.ask(client.connection(), id, INIT_VERSION, TIMEOUT_MS);
    }

    long producerId() {
        return transaction.producerId();
    }

    /** Waits until the markers of the transaction before are written. */
    void begin() throws Exception {
        Eventually.assertEquals(Errors.NONE, this::add);
    }

    /** Tells the coordinator of the partitions, once. */
    Errors add() throws IOException {
        return transaction.add(FLOODED, 0, partitions).error();
    }

    Stored send() throws IOException {
        Stored stored = client.sendTransactional(
                transaction.id(), FLOODED, partitions, producerId(), transaction.epoch(), sequence);
        if (stored.passed()) {
            sequence++;
        }
        return stored;
    }

    /** Begins a transaction with one record, and returns its offset. */
    long open() throws Exception {
        begin();
        Stored stored = send();
        assertEquals(Errors.NONE, stored.error());
        return stored.offset();
    }

    void commit() throws IOException {
        assertEquals(Errors.NONE, transaction.end(true));
    }

    void abort() throws IOException {
        assertEquals(Errors.NONE, transaction.abort());
    }
}
