package io.tollgate.kafka.jvm;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;

/** The values of HotSpot's {@code -XX:} options in this JVM, whether it or its user chose them. */
public final class VmOptions {
    private VmOptions() {}

    /** Returns an option's value, or {@code otherwise} if this JVM does not have or tell it. */
    public static String get(String name, String otherwise) {
        try {
            return ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
                    .getVMOption(name)
                    .getValue();
        } catch (RuntimeException | LinkageError e) {
            return otherwise;
        }
    }
}
