package io.tollgate.it.client;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerProcess;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Random;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;

/** Creates transactional IDs at a broker's coordinator. */
public final class TransactionalIds {
    private static final short FIND_COORDINATOR_VERSION = 2;
    private static final short INIT_VERSION = 4;
    private static final int TRIES = 600;

    private TransactionalIds() {}

    /** Returns a name whose further characters are random, so that packing hardly shrinks it. */
    public static String incompressible(String prefix, long number, int characters) {
        StringBuilder name = new StringBuilder(prefix);
        new Random(number).ints(characters, 'a', 'z' + 1).forEach(name::appendCodePoint);
        return name.toString();
    }

    /** Asks once for a producer ID. The ID is null for a producer without transactions. */
    public static InitProducerIdResponseData ask(RawProducer connection, String id) throws IOException {
        return ask(connection, id, INIT_VERSION);
    }

    public static InitProducerIdResponseData ask(RawProducer connection, String id, short version) throws IOException {
        return ask(connection, id, version, 60_000);
    }

    public static InitProducerIdResponseData ask(RawProducer connection, String id, short version, int timeoutMs)
            throws IOException {
        ByteBuffer answer = connection.call(
                ApiKeys.INIT_PRODUCER_ID,
                version,
                new InitProducerIdRequestData().setTransactionalId(id).setTransactionTimeoutMs(timeoutMs));
        return new InitProducerIdResponseData(new ByteBufferAccessor(answer), version);
    }

    /** Asks until the coordinator is ready, and the quota allows it. */
    public static InitProducerIdResponseData await(RawProducer connection, String id)
            throws IOException, InterruptedException {
        Errors error = Errors.NONE;
        for (int i = 0; i < TRIES; i++) {
            InitProducerIdResponseData answer = ask(connection, id);
            error = Errors.forCode(answer.errorCode());
            if (error == Errors.NONE) {
                return answer;
            }
            // Asking for the coordinator creates the topic that it needs.
            connection.call(
                    ApiKeys.FIND_COORDINATOR,
                    FIND_COORDINATOR_VERSION,
                    new FindCoordinatorRequestData().setKey(id).setKeyType(CoordinatorType.TRANSACTION.id()));
            Thread.sleep(100);
        }
        throw new AssertionError("no producer ID for " + id + ": " + error);
    }

    /**
     * Creates PREFIX-0, PREFIX-1 and so on while the agent is off. They are like those of clients
     * that paused for longer than the window: the coordinator knows them, and the quota does not.
     */
    public static void createUnseen(BrokerProcess broker, String prefix, int count) throws Exception {
        createUnseen(broker, "", prefix, count);
    }

    public static void createUnseen(BrokerProcess broker, String user, String prefix, int count) throws Exception {
        Guarded.setMode(broker, "off");
        try (RawProducer raw = new RawProducer(broker, user, 20_000)) {
            for (int i = 0; i < count; i++) {
                await(raw, prefix + "-" + i);
            }
        }
        Guarded.setMode(broker, "enforce");
    }
}
