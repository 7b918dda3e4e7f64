package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.Batch;
import io.tollgate.kafka.broker.BrokerAdapter;
import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.broker.FakeBroker;
import io.tollgate.kafka.broker.Throttle;
import java.util.List;

/** Reads real requests, for a broker that leads every partition and has no producer state. */
final class FakeLeader extends FakeBroker {
    private final BrokerAdapter requests;

    FakeLeader(BrokerAdapter requests) {
        this.requests = requests;
    }

    @Override
    public String user(Object request) {
        return requests.user(request);
    }

    @Override
    public Client client(Object request) {
        return requests.client(request);
    }

    @Override
    public long producerId(Object request) {
        return requests.producerId(request);
    }

    @Override
    public List<Batch> batches(Object request) {
        return requests.batches(request);
    }

    @Override
    public Presence presence(Batch batch) {
        return Presence.ABSENT;
    }

    @Override
    public void refuse(Object request, short errorCode, String message, Throttle throttle) {
        throw new AssertionError("no request here is over the quota");
    }
}
