package io.tollgate.demo;

import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.BatchSender;
import java.io.IOException;

/** The flood's first batch. No entry of the flood is older than its producer's. */
final class FirstBatch {
    /** Above every producer ID that the broker hands out in a run, and below the raw clients'. */
    private static final long PRODUCER_ID = 999_999;

    private final BrokerProcess broker;
    private final BatchSender.Stored stored;

    /** Sends the batch. */
    FirstBatch(BrokerProcess broker) throws IOException {
        this.broker = broker;
        this.stored = send();
        if (!stored.passed()) {
            throw new IOException("the broker did not take the flood's first batch: " + stored.error());
        }
    }

    /** Sends it again. A broker that knows the batch answers with the offset of the first time. */
    boolean isRetryRecognised() throws IOException {
        return send().equals(stored);
    }

    private BatchSender.Stored send() throws IOException {
        try (BatchSender sender = new BatchSender(broker, "", Network.LOCALHOST)) {
            return sender.send(BrokerRun.EVENTS, PRODUCER_ID, 0);
        }
    }
}
