package io.tollgate.kafka.hooks;

import io.tollgate.kafka.keep.load.SnapshotLoads;
import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;
import net.bytebuddy.description.method.MethodDescription;
import net.bytebuddy.matcher.ElementMatcher;
import net.bytebuddy.matcher.ElementMatchers;

/**
 * The advice of {@link ProducerStateHook} for the methods that write, read and delete producer
 * snapshots. An I/O error on a snapshot file has to reach Kafka, so {@code WriteAdvice} and
 * {@code ReadAdvice} suppress no exceptions.
 */
final class SnapshotAdvice {
    static final String DIRECTORY = "logDir";

    /** The offset up to which the manager has the log's entries. Kafka replays from there. */
    private static final String MAP_OFFSET = "lastMapOffset";

    /** The offset of its latest snapshot. Kafka takes a new one only beyond that. */
    private static final String SNAPSHOT_OFFSET = "lastSnapOffset";

    private SnapshotAdvice() {}

    static List<AsmVisitorWrapper> on(KafkaClassFile manager) throws Unsupported {
        manager.field(DIRECTORY, "java.io.File");
        manager.field(MAP_OFFSET, "long");
        manager.field(SNAPSHOT_OFFSET, "long");
        return List.of(
                FaultHandler.around(WriteAdvice.class).on(writer(manager)),
                FaultHandler.around(LoadAdvice.class).on(manager.method("loadFromSnapshot", "(JJ)V")),
                FaultHandler.around(ReadAdvice.class)
                        .on(manager.staticMethod("readSnapshot", "(Ljava/io/File;)Ljava/util/List;")),
                FaultHandler.around(DeleteAdvice.class)
                        .on(manager.method("removeAndDeleteSnapshot", "(J)V")
                                .or(manager.method("removeAndMarkSnapshotForDeletion", "(J)Ljava/util/Optional;"))));
    }

    /**
     * Returns a matcher for Kafka's {@code writeSnapshot}. Its third parameter says whether to sync
     * the file. Older Kafka versions lack that parameter, and always sync.
     */
    private static ElementMatcher<MethodDescription> writer(KafkaClassFile manager) throws Unsupported {
        ElementMatcher<MethodDescription> withSync =
                ElementMatchers.named("writeSnapshot").and(ElementMatchers.takesArguments(3));
        String sync = manager.methods(withSync).isEmpty() ? "" : "Z";
        return manager.staticMethod("writeSnapshot", "(Ljava/io/File;Ljava/util/Map;" + sync + ")V");
    }

    /** Skips Kafka's code if the agent writes the snapshot. */
    private static final class WriteAdvice {
        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
        static boolean enter(
                @Advice.AllArguments Object[] arguments,
                @Advice.Argument(value = 1, readOnly = false) Map<?, ?> entries)
                throws IOException {
            boolean sync = arguments.length < 3 || (Boolean) arguments[2];
            entries = SnapshotCallbacks.write((File) arguments[0], entries, sync);
            return entries == null;
        }
    }

    private static final class LoadAdvice {
        @Advice.OnMethodEnter(suppress = Throwable.class)
        static void enter(
                @Advice.This Object manager, @Advice.Argument(0) long startOffset, @Advice.Argument(1) long nowMs) {
            SnapshotCallbacks.willLoad(manager, startOffset, nowMs);
        }

        @Advice.OnMethodExit(onThrowable = Throwable.class, suppress = Throwable.class)
        static void exit(
                @Advice.FieldValue(value = MAP_OFFSET, readOnly = false) long mapOffset,
                @Advice.FieldValue(value = SNAPSHOT_OFFSET, readOnly = false) long snapshotOffset) {
            long replayOffset = SnapshotCallbacks.hasLoaded();
            if (replayOffset != SnapshotLoads.NO_REPLAY) {
                mapOffset = replayOffset;
                // Kafka then writes the loaded snapshot again if it stops there, but no older one.
                snapshotOffset--;
            }
        }
    }

    /** Skips Kafka's code if the agent reads the snapshot. */
    private static final class ReadAdvice {
        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
        static List<?> enter(@Advice.Argument(0) File file) throws IOException {
            return SnapshotCallbacks.read(file);
        }

        @Advice.OnMethodExit
        static void exit(@Advice.Enter List<?> unpacked, @Advice.Return(readOnly = false) List<?> entries) {
            if (unpacked != null) {
                entries = unpacked;
            }
        }
    }

    private static final class DeleteAdvice {
        @Advice.OnMethodExit(suppress = Throwable.class)
        static void exit(@Advice.This Object manager) {
            SnapshotCallbacks.deleted(manager);
        }
    }
}
