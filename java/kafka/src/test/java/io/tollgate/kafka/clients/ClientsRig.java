package io.tollgate.kafka.clients;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.config.Account;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.sim.FakeMachine;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.function.IntFunction;

/** Brings new producers to a broker's counts, in simulated time. */
public abstract class ClientsRig {
    protected static final long MINUTE = 60_000;
    protected static final Account ALICE = Account.ofUser("alice");
    protected static final String JAVA = " (apache-kafka-java 4.4.0)";

    protected final LiveQuotas quotas = new LiveQuotas();
    protected final NewProducers producers = new NewProducers(new FakeMachine(1 << 30, () -> 57), quotas);
    protected long nowMs;
    protected long nextId;

    /** Returns a Java client at the address 10.0.0.0 plus {@code host}. */
    public static Client client(int host, String id) {
        byte[] address = ByteBuffer.allocate(4).putInt(10 << 24 | host).array();
        return new Client(
                assertDoesNotThrow(() -> InetAddress.getByAddress(address)),
                "CLIENT",
                id,
                "apache-kafka-java",
                "4.4.0");
    }

    protected final void bring(String user, int count, IntFunction<Client> client) {
        for (int i = 0; i < count; i++) {
            producers.add(Account.ofUser(user), user, client.apply(i), nextId++, false, nowMs);
        }
    }

    protected final void bring(int count, IntFunction<Client> client) {
        bring("alice", count, client);
    }

    /** Runs some clients once a minute, and judges after each. */
    protected final void forMinutes(int minutes, Runnable clients) {
        for (int minute = 0; minute < minutes; minute++) {
            clients.run();
            nowMs += MINUTE;
            producers.judge(false, nowMs);
        }
    }
}
