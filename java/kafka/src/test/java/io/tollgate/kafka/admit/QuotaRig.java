package io.tollgate.kafka.admit;

import io.tollgate.Tollgate;
import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.report.Context;
import io.tollgate.kafka.report.QuotaCommand;
import io.tollgate.kafka.report.ThrottleLog;
import io.tollgate.kafka.report.TopClients;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;

/** A quota with a real engine, in simulated time. No token is saved up. */
abstract class QuotaRig {
    final Lines lines = new Lines();
    final TopClients clients = new TopClients();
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
        ThrottleLog throttles = new ThrottleLog(context, new LiveQuotas(), clients, new QuotaCommand(Map::of));
        users = new Users(context, engine, clients);
        quota = new ProducerIdQuota(context, engine, new LiveQuotas(), users, clients, throttles);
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
