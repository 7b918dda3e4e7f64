package io.tollgate.kafka.broker;

import io.tollgate.kafka.compat.Acls;
import io.tollgate.kafka.compat.Logs;
import io.tollgate.kafka.compat.Quotas;
import io.tollgate.kafka.compat.Records;
import io.tollgate.kafka.compat.Requests;
import io.tollgate.kafka.compat.TopicIds;
import io.tollgate.kafka.config.Part;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.config.Settings;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import kafka.cluster.Partition;
import kafka.server.KafkaApis;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ProduceResponse;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.resource.ResourceType;
import scala.Option;

/**
 * A Kafka broker of any supported version. The calls in this class are the same in all of them. The
 * calls that differ are behind the interfaces that a {@link Generation} puts together.
 */
final class KafkaAdapter implements BrokerAdapter {
    // The header of a record batch in message format v2, the only one with a producer ID.
    private static final int MAGIC_OFFSET = 16;
    private static final int ATTRIBUTES_OFFSET = 21;
    private static final int PRODUCER_ID_OFFSET = 43;
    private static final int BASE_SEQUENCE_OFFSET = 53;
    private static final int RECORDS_COUNT_OFFSET = 57;
    private static final int HEADER_BYTES = 61;
    private static final byte MAGIC_V2 = 2;
    private static final int TRANSACTIONAL_FLAG = 0x10;

    private static final Optional<Integer> IMPOSSIBLE_EPOCH = Optional.of(Integer.MAX_VALUE);
    private static final int MAX_RELEASE_MS = 10_000;

    private final KafkaApis apis;
    private final Requests requests;
    private final Records records;
    private final TopicIds topicIds;
    private final Logs logs;
    private final Quotas quotas;
    private final Acls acls;
    private final KafkaSensors sensors;
    private final Parts parts;

    KafkaAdapter(
            KafkaApis apis,
            Requests requests,
            Records records,
            TopicIds topicIds,
            Logs logs,
            Quotas quotas,
            Acls acls,
            Parts parts) {
        this.apis = apis;
        this.requests = requests;
        this.records = records;
        this.topicIds = topicIds;
        this.logs = logs;
        this.sensors = new KafkaSensors(apis, requests);
        this.quotas = new SparingQuotas(quotas, sensors);
        this.acls = acls;
        this.parts = parts;
    }

    @Override
    public Map<String, ?> properties() {
        return apis.config().originals();
    }

    @Override
    public void listen(Settings atStart, Consumer<Settings> changed) {
        KafkaSettings.listen(apis, atStart, changed);
    }

    @Override
    public String user(Object request) {
        return requests.context(request).principal.getName();
    }

    @Override
    public Client client(Object request) {
        RequestContext context = requests.context(request);
        // A client may send no ID.
        String id = Objects.requireNonNullElse(context.clientId(), "");
        return new Client(
                context.clientAddress(),
                context.listenerName(),
                id,
                context.clientInformation.softwareName(),
                context.clientInformation.softwareVersion());
    }

    @Override
    public int version(Object request) {
        return requests.context(request).header.apiVersion();
    }

    @Override
    public int sizeInBytes(Object request) {
        return requests.sizeInBytes(request);
    }

    @Override
    public long producerId(Object request) {
        long found = NONE;
        for (TopicProduceData topic : requests.produceBody(request).data().topicData()) {
            List<PartitionProduceData> partitions = topic.partitionData();
            for (int i = 0; i < partitions.size(); i++) {
                ByteBuffer batch = batch(partitions.get(i));
                if (batch != null) {
                    long producerId = batch.getLong(batch.position() + PRODUCER_ID_OFFSET);
                    if (producerId != found && producerId > NONE) {
                        if (found != NONE) {
                            return SEVERAL;
                        }
                        found = producerId;
                    }
                }
            }
        }
        return found;
    }

    @Override
    public List<Batch> batches(Object request) {
        List<Batch> batches = new ArrayList<>();
        for (TopicProduceData topic : requests.produceBody(request).data().topicData()) {
            Object name = topicIds.topic(topic);
            for (PartitionProduceData partition : topic.partitionData()) {
                ByteBuffer batch = batch(partition);
                if (batch != null) {
                    int start = batch.position();
                    long producerId = batch.getLong(start + PRODUCER_ID_OFFSET);
                    if (producerId > NONE) {
                        batches.add(new Batch(
                                name,
                                partition.index(),
                                producerId,
                                batch.getInt(start + BASE_SEQUENCE_OFFSET),
                                batch.getInt(start + RECORDS_COUNT_OFFSET)));
                    }
                }
            }
        }
        return batches;
    }

    /**
     * The buffer of the partition's batch, or null if there is none that can have a producer ID.
     */
    private ByteBuffer batch(PartitionProduceData partition) {
        ByteBuffer buffer = records.buffer(partition);
        return buffer != null
                        && buffer.remaining() >= HEADER_BYTES
                        && buffer.get(buffer.position() + MAGIC_OFFSET) == MAGIC_V2
                ? buffer
                : null;
    }

    @Override
    public String topic(Batch batch) {
        return nameOf(batch.topic());
    }

    private String nameOf(Object topic) {
        return topic instanceof Uuid id ? topicIds.name(apis, id) : (String) topic;
    }

    @Override
    public boolean isTransactional(Object request) {
        for (TopicProduceData topic : requests.produceBody(request).data().topicData()) {
            for (PartitionProduceData partition : topic.partitionData()) {
                ByteBuffer batch = batch(partition);
                if (batch != null && (batch.getShort(batch.position() + ATTRIBUTES_OFFSET) & TRANSACTIONAL_FLAG) != 0) {
                    return true;
                }
            }
        }
        return false;
    }

    @Override
    public boolean mayUseTransactionalId(Object request) {
        String id = requests.produceBody(request).data().transactionalId();
        return id != null && acls.mayWrite(apis, requests.context(request), id);
    }

    @Override
    public boolean mayWrite(Object request, String topic) {
        return mayWrite(request, topic, false);
    }

    private boolean mayWrite(Object request, String topic, boolean logsDenial) {
        return acls.allows(apis, requests.context(request), AclOperation.WRITE, ResourceType.TOPIC, topic, logsDenial);
    }

    @Override
    public Presence presence(Batch batch) {
        String topic = topic(batch);
        Object log = leaderLog(topic, batch.partition());
        if (log == null) {
            return Presence.NOT_LED;
        }
        // In internal topics, transactions leave producer IDs that nobody has charged.
        boolean isCharged = !Topic.isInternal(topic) && logs.hasProducer(log, batch.producerId());
        return isCharged ? Presence.PRESENT : Presence.ABSENT;
    }

    @Override
    public boolean isInTransaction(Batch batch) {
        Object log = leaderLog(topic(batch), batch.partition());
        return log != null && logs.hasOpenTransaction(log, batch.producerId());
    }

    @Override
    public Optional<String> logDirectory(Batch batch) {
        return Optional.ofNullable(leaderLog(topic(batch), batch.partition())).map(LogDirectories::of);
    }

    /** @return null if this broker does not lead such a partition */
    private Object leaderLog(String topic, int number) {
        if (topic == null) {
            return null;
        }
        Option<Partition> partition = apis.replicaManager().onlinePartition(new TopicPartition(topic, number));
        if (partition.isEmpty()) {
            return null;
        }
        Option<?> log = leaderLog(partition.get());
        return log.isEmpty() ? null : log.get();
    }

    /**
     * The partition's log if this broker leads the partition, or is becoming its leader. In the
     * second case Kafka holds the request until the change is done, and then appends it. So this
     * waits for the change, too.
     */
    static Option<?> leaderLog(Partition partition) {
        Option<?> log = partition.leaderLogIfLocal();
        if (log.isEmpty()) {
            // Only for the lock that it takes, which Kafka holds while the leader changes.
            partition.lastOffsetForLeaderEpoch(IMPOSSIBLE_EPOCH, 0, true);
            log = partition.leaderLogIfLocal();
        }
        return log;
    }

    @Override
    public boolean canResubmit(Object request) {
        return !parts.isOff(Part.DELAYS) && requests.canResubmit(request) && isWhole(requests.produceBody(request));
    }

    /**
     * Whether all partitions have records. Only a hostile client sends others. If the records are
     * null, Kafka's classes cannot make an answer. If there are many such partitions, they take far
     * more memory than the request has bytes.
     */
    private boolean isWhole(ProduceRequest body) {
        return body.data().topicData().stream()
                .flatMap(topic -> topic.partitionData().stream())
                .allMatch(partition -> batch(partition) != null);
    }

    @Override
    public void resubmit(Object request) throws InterruptedException {
        // If two threads ended the same request, its memory would be given back twice. The first
        // thread is a few instructions from its end, so this rarely sleeps.
        for (int ms = 0; !requests.isReleased(request) && ms < MAX_RELEASE_MS; ms++) {
            Thread.sleep(1);
        }
        requests.resubmit(apis, request);
    }

    @Override
    public void refuse(Object request, short errorCode, String message, Throttle throttle) {
        ProduceRequest body = requests.produceBody(request);
        Errors code = Errors.forCode(errorCode);
        if (body.acks() == 0 || !isWhole(body)) {
            requests.closeConnection(apis, request, Map.of(code, 1));
            return;
        }
        ApiException error = code.exception(message);
        // Kafka's own quotas count the request, as any that fails. The longest throttle time
        // counts.
        long nowMs = System.currentTimeMillis();
        int bytesThrottleMs = quotas.countBytes(apis, request, nowMs);
        int timeThrottleMs = quotas.countTime(apis, request, nowMs);
        int kafkasMs = Math.max(bytesThrottleMs, timeThrottleMs);
        int longestMs = Math.max(throttle.mutedMs(), kafkasMs);
        ProduceResponse response = body.getErrorResponse(Math.max(throttle.toldMs(), kafkasMs), error);
        denyForbiddenTopics(request, response);
        if (longestMs > 0) {
            requests.setThrottleTime(request, longestMs);
            if (longestMs == throttle.mutedMs()) {
                quotas.throttle(apis, request, longestMs);
            } else if (longestMs == bytesThrottleMs) {
                quotas.throttleForBytes(apis, request, longestMs);
            } else {
                quotas.throttleForTime(apis, request, longestMs);
            }
        }
        requests.sendResponse(apis, request, response);
        try {
            // Kafka keeps the request while the connection is throttled. It does not need the
            // records.
            body.clearPartitionRecords();
        } catch (RuntimeException ignored) {
            // An exception would mean that the request was not answered.
        }
    }

    /** Kafka never sees this request, so the authorizer's log gets its line from here. */
    private void denyForbiddenTopics(Object request, ProduceResponse response) {
        for (TopicProduceResponse topic : response.data().responses()) {
            String name = nameOf(topicIds.topic(topic));
            if (name != null && !mayWrite(request, name, true)) {
                for (PartitionProduceResponse partition : topic.partitionResponses()) {
                    partition.setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code());
                    partition.setErrorMessage(null);
                }
            }
        }
    }

    @Override
    public TransactionAdapter transactions() {
        return new KafkaTransactions(apis, requests, quotas, acls, this, parts);
    }

    @Override
    public HeapAdapter heap() {
        return new KafkaHeap(apis, sensors, parts);
    }
}
