package io.tollgate.kafka.broker;

import java.io.IOException;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;

/** Fails one of Kafka's {@code log.dirs}, as Kafka does after an error in a file of its own. */
public final class LogDirectories {
    private LogDirectories() {}

    /**
     * Takes the log directory of this UnifiedLog offline. It returns at once, and takes no lock.
     */
    public static void fail(Object log, IOException cause) {
        try {
            LogDirFailureChannel channel = (LogDirFailureChannel) Reflection.call(log, "logDirFailureChannel");
            String directory = (String) Reflection.call(log, "parentDir");
            channel.maybeAddOfflineLogDir(directory, "Tollgate's store has failed in " + directory, cause);
        } catch (ReflectiveOperationException e) {
            // LogHook has checked both methods.
            throw new IllegalStateException(e);
        }
    }
}
