package io.tollgate.kafka.admit;

import io.tollgate.Tollgate;
import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.clients.NewProducers;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.report.Context;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;

/** A quota with a real engine, in simulated time. No token is saved up. */
abstract class QuotaRig {
    final Lines lines = new Lines();
    final NewProducers clients = Quotas.clients();
    Context context;
    ProducerIdQuota quota;
    Users users;
    long nowMs;
    Tollgate engine;

    /** Alice has just taken a token. */
    final void startQuota(int perHour) throws Exception {
        Settings settings = Settings.read(Map.of(Setting.RATE.key, Integer.toString(perHour), Setting.BURST.key, "0"));
        context = Context.of(settings);
        engine = settings.engine();
        users = new Users(context, engine, clients);
        quota = Quotas.of(context, engine, users, clients);
        for (long id = Long.MAX_VALUE; quota.timeToTokenMs("alice", client(1), 0, nowMs) == 0; id--) {
            quota.charge("alice", client(1), id, nowMs);
        }
    }

    static Client client(int host) throws UnknownHostException {
        return new Client(InetAddress.getByName("127.0.0." + host), "CLIENT", "sink", "apache-kafka-java", "4.4.0");
    }

    @AfterEach
    void close() {
        context.beans().close();
        quota.close();
        engine.close();
        lines.close();
    }
}
