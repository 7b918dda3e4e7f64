package io.tollgate.kafka.config;

import java.util.EnumSet;
import java.util.stream.Collectors;

/**
 * Knows each {@link Part} that is off. JMX shows them for as long as the broker runs. The brokers
 * of one JVM have the same classes, so they share this object.
 */
public final class Parts {
    /** Replaced as a whole, so that requests read it without a lock. */
    private volatile EnumSet<Part> off = EnumSet.noneOf(Part.class);

    public boolean isOff(Part part) {
        return off.contains(part);
    }

    public synchronized void setOff(Part part, boolean isOff) {
        EnumSet<Part> next = off.clone();
        if (isOff) {
            next.add(part);
        } else {
            next.remove(part);
        }
        off = next;
    }

    /** Switches the misfit's parts off, and logs its line. */
    public void report(Misfit misfit, String why) {
        report(misfit, why, null);
    }

    public void report(Misfit misfit, Throwable cause) {
        report(misfit, cause.toString(), cause);
    }

    private void report(Misfit misfit, String why, Throwable cause) {
        misfit.parts.forEach(part -> setOff(part, true));
        misfit.logLine.accept(why, cause);
    }

    /** It fits again. */
    public void withdraw(Misfit misfit) {
        misfit.parts.forEach(part -> setOff(part, false));
    }

    public long countThoseOff() {
        return off.size();
    }

    /** Such as {@code delays,dynamic-settings}. Never empty: Prometheus drops an empty label. */
    public String namesOfThoseOff() {
        String names = off.stream().map(Setting::word).collect(Collectors.joining(","));
        return names.isEmpty() ? "none" : names;
    }
}
