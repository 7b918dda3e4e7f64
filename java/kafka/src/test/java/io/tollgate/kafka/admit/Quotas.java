package io.tollgate.kafka.admit;

import io.tollgate.Tollgate;
import io.tollgate.kafka.clients.NewProducers;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.report.Context;
import io.tollgate.kafka.report.LeakLog;
import io.tollgate.kafka.report.QuotaCommand;
import io.tollgate.kafka.report.StopAdvice;
import io.tollgate.kafka.report.ThrottleLog;
import java.util.Map;

/** Puts a quota together without the rest of a guard. */
final class Quotas {
    private Quotas() {}

    static NewProducers clients() {
        return new NewProducers(new SteppedJvm(), new LiveQuotas());
    }

    static ProducerIdQuota of(Context context, Tollgate engine, Users users, NewProducers clients) {
        LiveQuotas quotas = new LiveQuotas();
        QuotaCommand commands = new QuotaCommand(Map::of);
        LeakLog leaks = new LeakLog(clients, new StopAdvice(context.mode(), quotas, commands));
        ThrottleLog throttles = new ThrottleLog(context, quotas, clients, commands);
        return new ProducerIdQuota(context, engine, quotas, users, clients, leaks, throttles);
    }
}
