package io.tollgate.measure;

import java.lang.management.ManagementFactory;
import java.util.HashSet;
import java.util.Optional;
import java.util.function.IntFunction;
import javax.management.JMException;
import javax.management.ObjectName;
import kafka.coordinator.transaction.TransactionCoordinator;
import kafka.server.BrokerServer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.coordinator.transaction.TransactionLog;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.coordinator.transaction.TxnTransitMetadata;
import org.apache.kafka.server.common.TransactionVersion;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import scala.Option;

/** Runs in a broker with {@link ProbeAgent}. It knows nothing of Tollgate. One call at a time. */
public final class CoordinatorProbe implements CoordinatorProbeMBean {
    static final String BEAN = "io.tollgate.measure:type=CoordinatorProbe";
    private static final TopicPartition PARTITION = new TopicPartition("__transaction_state", 0);
    private static final int RECORDS_IN_BATCH = 100;
    private static final int TIMEOUT_MS = 900_000;

    private final BrokerServer broker;

    private CoordinatorProbe(BrokerServer broker) {
        this.broker = broker;
    }

    public static void started(Object broker) throws JMException {
        CoordinatorProbe probe = new CoordinatorProbe((BrokerServer) broker);
        ManagementFactory.getPlatformMBeanServer().registerMBean(probe, new ObjectName(BEAN));
    }

    @Override
    public void fill(boolean hasRandomNames, int ids, long timeMs) {
        IntFunction<String> names = hasRandomNames ? Checkpoints.UUIDS : Checkpoints.FLINK_NAMES;
        UnifiedLog log = broker.replicaManager().getLog(PARTITION).get();
        log.truncateFullyAndStartAt(log.logEndOffset(), Optional.empty());
        for (int first = 0; first < ids; first += RECORDS_IN_BATCH) {
            SimpleRecord[] records = new SimpleRecord[Math.min(RECORDS_IN_BATCH, ids - first)];
            for (int i = 0; i < records.length; i++) {
                int number = first + i;
                records[i] = committed(names.apply(number), number, timeMs + number);
            }
            log.appendAsFollower(MemoryRecords.withRecords(log.logEndOffset(), Compression.NONE, 0, records), 0);
        }
    }

    private static SimpleRecord committed(String name, long producerId, long timeMs) {
        short none = -1;
        TxnTransitMetadata state = new TxnTransitMetadata(
                producerId,
                none,
                none,
                (short) 0,
                none,
                TIMEOUT_MS,
                TransactionState.COMPLETE_COMMIT,
                new HashSet<>(),
                timeMs - 1,
                timeMs,
                TransactionVersion.TV_0);
        return new SimpleRecord(
                timeMs, TransactionLog.keyToBytes(name), TransactionLog.valueToBytes(state, TransactionVersion.TV_2));
    }

    @Override
    public void load() throws InterruptedException {
        TransactionCoordinator coordinator = broker.transactionCoordinator();
        coordinator.onResignation(PARTITION.partition(), Option.empty());
        coordinator.onElection(PARTITION.partition(), 0);
        while (coordinator.transactionManager().getTransactionState("any").isLeft()) {
            Thread.sleep(10);
        }
    }
}
