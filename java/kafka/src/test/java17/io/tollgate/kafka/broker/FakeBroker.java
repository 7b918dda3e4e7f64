package io.tollgate.kafka.broker;

import io.tollgate.kafka.config.Settings;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * By default every request comes from a librdkafka client of alice, and none can be resubmitted.
 */
public abstract class FakeBroker implements BrokerAdapter {
    public final Map<String, Object> properties = new HashMap<>();
    public String software = "librdkafka";
    public String clientId = "rdkafka";
    public int version = 9;
    public int bytes = 100;
    public boolean isTransactional;
    public boolean mayUseTransactionalId = true;
    /** Topics that nobody may write to. */
    public final Set<String> forbidden = new HashSet<>();
    /** Thrown by the first look at a request, unless null. */
    public RuntimeException failure;

    @Override
    public Map<String, ?> properties() {
        return properties;
    }

    @Override
    public void listen(Settings atStart, Consumer<Settings> changed) {
        throw new AssertionError("only BrokerGuards listens");
    }

    @Override
    public String user(Object request) {
        return "alice";
    }

    @Override
    public Client client(Object request) {
        return new Client(InetAddress.getLoopbackAddress(), "CLIENT", clientId, software, "2.16.0");
    }

    @Override
    public int version(Object request) {
        return version;
    }

    @Override
    public int sizeInBytes(Object request) {
        return bytes;
    }

    @Override
    public String topic(Batch batch) {
        return batch.topic().toString();
    }

    @Override
    public boolean isTransactional(Object request) {
        return isTransactional;
    }

    @Override
    public boolean mayUseTransactionalId(Object request) {
        return mayUseTransactionalId;
    }

    @Override
    public boolean mayWrite(Object request, String topic) {
        return !forbidden.contains(topic);
    }

    @Override
    public boolean isInTransaction(Batch batch) {
        return false;
    }

    @Override
    public Optional<String> logDirectory(Batch batch) {
        return Optional.empty();
    }

    @Override
    public boolean canResubmit(Object request) {
        return false;
    }

    @Override
    public void resubmit(Object request) {
        throw new AssertionError("canResubmit is false");
    }

    @Override
    public TransactionAdapter transactions() {
        return null;
    }

    @Override
    public HeapAdapter heap() {
        return null;
    }
}
