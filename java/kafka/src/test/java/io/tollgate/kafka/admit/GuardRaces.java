package io.tollgate.kafka.admit;

import static io.tollgate.kafka.Threads.race;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.Tollgate;
import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.clients.NewProducers;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.report.Context;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

/** With the real engine. The scheduler takes each native call for one step. */
public final class GuardRaces {
    private GuardRaces() {}

    /** Whenever the guard closes, each waiting request leaves once and frees its connection. */
    public static void delays() throws Exception {
        Settings settings = Settings.read(Map.of(
                Setting.RATE.key, "36000",
                Setting.BURST.key, "0",
                Setting.MAX_DELAY.key, "350",
                Setting.SOURCE.key, "none"));
        Client client = new Client(InetAddress.getLoopbackAddress(), "CLIENT", "", "", "");
        // A token comes each 100 ms. Only the releasing thread reads this clock.
        long[] nowMs = {0};
        Context context = Context.of(settings, () -> nowMs[0] += 50);
        List<String> waited = new CopyOnWriteArrayList<>();
        FakePartitions broker = new FakePartitions();
        try (Tollgate engine = settings.engine(1)) {
            NewProducers clients = Quotas.clients();
            Users users = new Users(context, engine, clients);
            ProducerIdQuota quota = Quotas.of(context, engine, users, clients);
            HeldConnections held = new HeldConnections(context, HeldConnectionsTest.limits(100, 100));
            DelayedRequests delayed = new DelayedRequests(
                    context, broker, quota, users, held, (request, throttleMs) -> broker.resubmitted.add(request));
            engine.track(engine.intern("alice", 0), 0, 0);
            engine.track(engine.intern("bob", 0), 0, 0);
            assertTrue(delayed.add("first", "alice", client, 1, 0));
            waited.add("first");
            race(
                    delayed::run,
                    () -> {
                        if (delayed.add("second", "bob", client, 2, 0)) {
                            waited.add("second");
                        }
                    },
                    () -> held.throttle("carol", client, 100, true, 0),
                    delayed::close);
            assertEquals(waited, broker.resubmitted.stream().sorted().toList(), "answered requests");
            assertEquals(List.of(0L, 0L, 1L), List.of(delayed.requests(), delayed.bytes(), held.count(0)));
            assertEquals(0, context.faults().count(), "faults");
        } finally {
            context.beans().close();
        }
    }
}
