package io.tollgate.kafka.admit;

import io.tollgate.kafka.admit.seen.OldProducers;
import io.tollgate.kafka.broker.FakeBroker;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.wiring.HeapBudget;
import java.lang.management.ManagementFactory;
import javax.management.ObjectName;
import org.junit.jupiter.api.AfterEach;

/** A guard with a real engine and a fake broker. Its numbers are read from JMX. */
abstract class GuardRig<B extends FakeBroker> {
    final B broker;
    final LiveQuotas liveQuotas = new LiveQuotas();
    OldProducers oldProducers;
    HeapBudget budget;
    Guard guard;

    GuardRig(B broker) {
        this.broker = broker;
    }

    /**
     * Starts a guard that admits {@code burst} producer IDs at once. Further tokens come too slowly
     * to matter.
     */
    final void guard(int burst, String mode) throws Exception {
        guard(burst, mode, Jvm.real());
    }

    /** Starts such a guard with the clock and the threads of {@code jvm}. It has no heap budget. */
    final void guard(int burst, String mode, Jvm jvm) throws Exception {
        broker.properties.put(Setting.RATE.key, Integer.toString(burst));
        broker.properties.put(Setting.MODE.key, mode);
        Settings settings = Settings.read(broker.properties);
        Parts parts = new Parts();
        oldProducers = new OldProducers(parts, jvm.heapBytes(), jvm::nowMs);
        budget = new HeapBudget(jvm, parts, oldProducers, () -> true);
        guard = new Guard(broker, settings.engine(), settings, liveQuotas, oldProducers, budget, null);
    }

    @AfterEach
    void close() {
        guard.close();
    }

    static long total(String attribute) throws Exception {
        return (Long) ManagementFactory.getPlatformMBeanServer()
                .getAttribute(new ObjectName("kafka.server:type=ProducerIds"), attribute);
    }
}
