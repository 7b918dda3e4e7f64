package io.tollgate.kafka.hooks;

import static net.bytebuddy.matcher.ElementMatchers.isConstructor;
import static net.bytebuddy.matcher.ElementMatchers.named;
import static net.bytebuddy.matcher.ElementMatchers.takesArgument;

import io.tollgate.kafka.broker.KafkaCoordinator;
import io.tollgate.kafka.broker.KafkaEntries;
import io.tollgate.kafka.broker.KafkaHeap;
import io.tollgate.kafka.broker.KafkaProducerState;
import io.tollgate.kafka.broker.KafkaVerifications;
import java.io.File;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;
import net.bytebuddy.description.method.MethodDescription;
import net.bytebuddy.matcher.ElementMatcher;

/**
 * Replaces the map in which a log keeps its entries, so that each of Kafka's look-ups finds the
 * packed ones. It also tells the heap's budget of transactions, verifications, expiry and
 * truncations.
 */
final class ProducerStateHook implements Hook {
    static final String MANAGER = "org.apache.kafka.storage.internals.log.ProducerStateManager";
    static final String ENTRY = "org.apache.kafka.storage.internals.log.ProducerStateEntry";
    private static final String BATCH = "org.apache.kafka.storage.internals.log.BatchMetadata";
    private static final String APPEND = "org.apache.kafka.storage.internals.log.ProducerAppendInfo";
    private static final String TRANSACTIONS = "ongoingTxns";
    private static final String VERIFICATIONS = "verificationStates";
    private static final String VERIFY = "maybeCreateVerificationStateEntry";

    @Override
    public List<String> owners() {
        return List.of(MANAGER);
    }

    @Override
    public List<AsmVisitorWrapper> advice(KafkaClassFile manager) throws Unsupported {
        // The adapters use these by reflection.
        manager.field("topicPartition", "org.apache.kafka.common.TopicPartition");
        manager.field(Managers.PRODUCERS, "java.util.Map");
        manager.field("producerIdCount", "int");
        manager.field("producerStateManagerConfig", MANAGER + "Config");
        manager.field(TRANSACTIONS, "java.util.TreeMap");
        checkEntry(manager.other(ENTRY), manager.other(BATCH));
        List<AsmVisitorWrapper> advice = new ArrayList<>(List.of(
                FaultHandler.around(CreatedAdvice.class).on(isConstructor()),
                FaultHandler.around(UpdateAdvice.class)
                        .on(manager.method("update", "(" + CompatibilityCheck.descriptor(APPEND) + ")V")),
                FaultHandler.around(ExpireAdvice.class).on(manager.method("removeExpiredProducers", "(J)V")),
                FaultHandler.around(TruncateAdvice.class).on(manager.method("truncateAndReload", "(JJJ)V")),
                FaultHandler.around(TruncateFullyAdvice.class).on(manager.method("truncateFullyAndStartAt", "(J)V"))));
        advice.addAll(SnapshotAdvice.on(manager));
        if (manager.hasField(VERIFICATIONS)) {
            advice.add(FaultHandler.around(VerifyAdvice.class).on(verification(manager)));
        }
        return advice;
    }

    @Override
    public String difference() {
        return SelfTestRun.incompatibility();
    }

    /** Its further parameters differ between versions. */
    private static ElementMatcher<MethodDescription> verification(KafkaClassFile manager) throws Unsupported {
        ElementMatcher<MethodDescription> method = named(VERIFY).and(takesArgument(0, long.class));
        if (manager.methods(method).isEmpty()) {
            throw new Unsupported(MANAGER + "." + VERIFY + " is missing");
        }
        return method;
    }

    /** Packing would lose a field that the agent does not know. */
    private static void checkEntry(KafkaClassFile entry, KafkaClassFile batch) throws Unsupported {
        entry.staticMethod("empty", "(J)" + CompatibilityCheck.descriptor(ENTRY));
        entry.method("addBatch", "(SIJIJ)V");
        entry.method("update", "(SIJ)V");
        entry.method("update", "(" + CompatibilityCheck.descriptor(ENTRY) + ")V");
        entry.method("setCurrentTxnFirstOffset", "(J)V");
        entry.onlyFields(
                "producerId",
                "batchMetadata",
                "producerEpoch",
                "coordinatorEpoch",
                "lastTimestamp",
                "currentTxnFirstOffset");
        batch.onlyFields("lastSeq", "lastOffset", "offsetDelta", "timestamp");
        batch.field("lastSeq", "int");
        batch.field("lastOffset", "long");
        batch.field("offsetDelta", "int");
        batch.field("timestamp", "long");
    }

    private static final class CreatedAdvice {
        @Advice.OnMethodExit(suppress = Throwable.class)
        static void exit(
                @Advice.This Object manager,
                @Advice.FieldValue(SnapshotAdvice.DIRECTORY) File directory,
                @Advice.FieldValue(value = Managers.PRODUCERS, readOnly = false) Map<?, ?> producers) {
            if (producers.isEmpty()) {
                producers = HeapCallbacks.created(manager, directory);
            }
        }
    }

    private static final class ExpireAdvice {
        @Advice.OnMethodEnter(suppress = Throwable.class)
        static void enter(@Advice.This Object manager, @Advice.Argument(0) long nowMs) {
            HeapCallbacks.willExpire(manager, nowMs);
        }

        @Advice.OnMethodExit(onThrowable = Throwable.class, suppress = Throwable.class)
        static void exit(@Advice.This Object manager) {
            HeapCallbacks.hasExpired(manager);
        }
    }

    /** Runs for each batch with a producer ID, so it only compares two numbers. */
    private static final class UpdateAdvice {
        @Advice.OnMethodEnter(suppress = Throwable.class)
        static int enter(@Advice.FieldValue(TRANSACTIONS) TreeMap<?, ?> open) {
            return open.size();
        }

        @Advice.OnMethodExit(suppress = Throwable.class)
        static void exit(
                @Advice.This Object manager,
                @Advice.Enter int before,
                @Advice.FieldValue(TRANSACTIONS) TreeMap<?, ?> open) {
            if (open.size() > before) {
                HeapCallbacks.began(manager);
            }
        }
    }

    private static final class VerifyAdvice {
        @Advice.OnMethodEnter(suppress = Throwable.class)
        static int enter(@Advice.FieldValue(VERIFICATIONS) Map<?, ?> verifications) {
            return verifications.size();
        }

        @Advice.OnMethodExit(suppress = Throwable.class)
        static void exit(
                @Advice.This Object manager,
                @Advice.Enter int before,
                @Advice.FieldValue(VERIFICATIONS) Map<?, ?> verifications,
                @Advice.Argument(0) long producerId) {
            HeapCallbacks.verifies(manager, producerId, verifications.size() > before);
        }
    }

    private static final class TruncateAdvice {
        @Advice.OnMethodExit(onThrowable = Throwable.class, suppress = Throwable.class)
        static void exit(@Advice.This Object manager, @Advice.Argument(1) long endOffset) {
            HeapCallbacks.truncated(manager, endOffset);
        }
    }

    private static final class TruncateFullyAdvice {
        @Advice.OnMethodExit(onThrowable = Throwable.class, suppress = Throwable.class)
        static void exit(@Advice.This Object manager) {
            HeapCallbacks.truncated(manager, 0);
        }
    }

    @Override
    public List<Class<?>> adapters(KafkaClassFile manager) throws Unsupported {
        List<Class<?>> adapters = new ArrayList<>(
                List.of(KafkaProducerState.class, KafkaEntries.class, KafkaHeap.class, KafkaCoordinator.class));
        if (manager.hasField(VERIFICATIONS)) {
            manager.field(VERIFICATIONS, "java.util.Map");
            adapters.add(KafkaVerifications.class);
        }
        return adapters;
    }
}
