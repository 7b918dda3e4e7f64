package io.tollgate.kafka.report;

import io.tollgate.kafka.config.Clock;
import io.tollgate.kafka.config.CurrentMode;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.log.Faults;
import java.util.function.LongSupplier;

/**
 * What the parts of one broker's guard share. Each part reads its own settings and adds its own JMX
 * attributes, so a new one of either changes no constructor.
 *
 * @param settings those that the broker started with
 * @param clock monotonic, in milliseconds
 */
public record Context(Settings settings, CurrentMode mode, Faults faults, Beans beans, LongSupplier clock) {
    public static Context of(Settings settings) {
        return of(settings, Clock::nowMs);
    }

    public static Context of(Settings settings, LongSupplier clock) {
        Faults faults = new Faults();
        return new Context(settings, new CurrentMode(settings.mode()), faults, new Beans(faults), clock);
    }
}
