package io.tollgate.kafka.guard;

import io.tollgate.kafka.broker.FakeBroker;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import java.lang.management.ManagementFactory;
import javax.management.ObjectName;
import org.junit.jupiter.api.AfterEach;

/** A guard with a real engine and a fake broker. Its numbers are read from JMX. */
abstract class GuardRig<B extends FakeBroker> {
    final B broker;
    Guard guard;

    GuardRig(B broker) {
        this.broker = broker;
    }

    /**
     * Starts a guard that admits {@code burst} producer IDs at once. Further tokens come too slowly
     * to matter.
     */
    final void guard(int burst, String mode) throws Exception {
        broker.properties.put(Setting.RATE.key, Integer.toString(burst));
        broker.properties.put(Setting.MODE.key, mode);
        Settings settings = Settings.read(broker.properties);
        guard = Guards.withoutBudget(broker, settings.engine(), settings);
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
