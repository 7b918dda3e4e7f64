package io.tollgate.kafka.broker;

import java.io.IOException;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;

/** Finds a log's place among Kafka's {@code log.dirs}, and fails that directory. */
public final class LogDirectories {
    private LogDirectories() {}

    /** Returns the log directory of this UnifiedLog. */
    static String of(Object log) {
        try {
            return (String) Reflection.call(log, "parentDir");
        } catch (ReflectiveOperationException e) {
            // LogHook has checked the method.
            throw new IllegalStateException(e);
        }
    }

    /**
     * Takes the log directory of this UnifiedLog offline, as Kafka does after an error in a file of
     * its own. It returns at once, and takes no lock.
     */
    public static void fail(Object log, IOException cause) {
        try {
            LogDirFailureChannel channel = (LogDirFailureChannel) Reflection.call(log, "logDirFailureChannel");
            String directory = of(log);
            channel.maybeAddOfflineLogDir(directory, "Tollgate's store has failed in " + directory, cause);
        } catch (ReflectiveOperationException e) {
            // LogHook has checked the method.
            throw new IllegalStateException(e);
        }
    }
}
