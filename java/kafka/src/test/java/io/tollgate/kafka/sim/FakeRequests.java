package io.tollgate.kafka.sim;

import io.tollgate.kafka.broker.Batch;
import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.broker.FakeBroker;
import io.tollgate.kafka.broker.Opening;
import io.tollgate.kafka.broker.Throttle;
import io.tollgate.kafka.broker.TransactionAdapter;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/** Shows the requests of a {@link SimulatedBroker} to its guard. */
public final class FakeRequests extends FakeBroker implements TransactionAdapter {
    public record Sender(String user, Client client) {
        public static Sender of(String user, int address) {
            try {
                InetAddress host = InetAddress.getByAddress(
                        ByteBuffer.allocate(Integer.BYTES).putInt(address).array());
                return new Sender(user, new Client(host, "CLIENT", "app", Client.UNKNOWN, Client.UNKNOWN));
            } catch (UnknownHostException e) {
                throw new AssertionError(e);
            }
        }

        public Sender withClientId(String id) {
            return new Sender(user, new Client(client.address(), "CLIENT", id, client.software(), client.version()));
        }
    }

    /** It writes to the partitions, adds them to a transaction, or asks for a transactional ID. */
    record Request(Sender sender, long producerId, List<FakeLog> partitions, boolean isTransactional) {}

    /** Of each transactional ID. */
    static final int NAME_LENGTH = 29;

    long refused;

    private static Request read(Object request) {
        return (Request) request;
    }

    @Override
    public String user(Object request) {
        return read(request).sender.user;
    }

    @Override
    public Client client(Object request) {
        return read(request).sender.client;
    }

    @Override
    public long producerId(Object request) {
        return read(request).producerId;
    }

    @Override
    public List<Batch> batches(Object request) {
        return read(request).partitions.stream()
                .map(log -> new Batch(log, log.partition(), producerId(request), 0, 1))
                .toList();
    }

    @Override
    public String topic(Batch batch) {
        return ((FakeLog) batch.topic()).topic();
    }

    @Override
    public boolean isTransactional(Object request) {
        return read(request).isTransactional;
    }

    @Override
    public Presence presence(Batch batch) {
        return ((FakeLog) batch.topic()).has(batch.producerId()) ? Presence.PRESENT : Presence.ABSENT;
    }

    @Override
    public boolean isInTransaction(Batch batch) {
        return ((FakeLog) batch.topic()).isOpen(batch.producerId());
    }

    @Override
    public Optional<String> logDirectory(Batch batch) {
        return Optional.of(((FakeLog) batch.topic()).disk());
    }

    @Override
    public void refuse(Object request, short errorCode, String message, Throttle throttle) {
        refused++;
    }

    @Override
    public TransactionAdapter transactions() {
        return this;
    }

    /** The name is the producer ID that it will get. */
    @Override
    public String newTransactionalId(Object request) {
        String digits = Long.toString(producerId(request));
        return "0".repeat(NAME_LENGTH - digits.length()) + digits;
    }

    @Override
    public long producerIdOf(String transactionalId) {
        return Long.parseLong(transactionalId);
    }

    @Override
    public Presence presence(Object request) {
        boolean isPresent = read(request).partitions.stream().anyMatch(log -> log.has(producerId(request)));
        return isPresent ? Presence.PRESENT : Presence.ABSENT;
    }

    @Override
    public int timeoutMs(Object request) {
        return 60_000;
    }

    @Override
    public int addedPartitions(Object request) {
        return read(request).partitions.size();
    }

    @Override
    public List<Opening> openings(Object request) {
        return read(request).partitions.stream()
                .map(log -> new Opening(producerId(request), log.topic(), log.partition()))
                .toList();
    }

    @Override
    public List<String> topics(Object request) {
        return read(request).partitions.stream().map(FakeLog::topic).distinct().toList();
    }

    @Override
    public long emptyAbort(Object request) {
        return NONE;
    }

    @Override
    public void confirmAbort(Object request) {
        throw new AssertionError("no abort is empty");
    }
}
