package io.tollgate.kafka.broker;

import io.tollgate.kafka.broker.BrokerAdapter.Presence;
import io.tollgate.kafka.compat.Acls;
import io.tollgate.kafka.compat.Quotas;
import io.tollgate.kafka.compat.Requests;
import io.tollgate.kafka.config.Parts;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.function.IntFunction;
import kafka.server.KafkaApis;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopicCollection;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.AddOffsetsToTxnRequest;
import org.apache.kafka.common.requests.AddPartitionsToTxnRequest;
import org.apache.kafka.common.requests.EndTxnRequest;
import org.apache.kafka.common.requests.EndTxnResponse;
import org.apache.kafka.common.requests.InitProducerIdRequest;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.resource.ResourceType;

/**
 * The transaction coordinator of a Kafka broker of any supported version. It is a class of its own
 * so that produce requests are still guarded on a broker whose coordinator the agent does not know.
 */
final class KafkaTransactions implements TransactionAdapter {
    /**
     * From this version on only brokers send AddPartitionsToTxn, for the clients that produce to
     * them.
     */
    private static final short ADD_PARTITIONS_BY_BROKERS = 4;
    /** From this version on Kafka itself answers the abort of an empty transaction with success. */
    private static final short END_ACCEPTS_EMPTY = 5;
    /**
     * The state of a transaction before something is added to it, and after its client starts anew.
     */
    private static final String EMPTY = "Empty";

    /** From this version on a request for a producer ID may ask for two-phase commit. */
    private static final short INIT_HAS_TWO_PHASES = 6;

    private final KafkaApis apis;
    private final KafkaMetadata metadata;
    private final Requests requests;
    private final Quotas quotas;
    private final Acls acls;
    private final BrokerAdapter broker;

    KafkaTransactions(KafkaApis apis, Requests requests, Quotas quotas, Acls acls, BrokerAdapter broker, Parts parts) {
        this.apis = apis;
        this.metadata = new KafkaMetadata(apis, parts);
        this.requests = requests;
        this.quotas = quotas;
        this.acls = acls;
        this.broker = broker;
    }

    @Override
    public String newTransactionalId(Object request) {
        String id = ((InitProducerIdRequest) requests.body(request)).data().transactionalId();
        if (id == null) {
            return null;
        }
        short error = describe(id).errorCode();
        boolean isNew = error == Errors.TRANSACTIONAL_ID_NOT_FOUND.code();
        return isNew && acls.mayWrite(apis, requests.context(request), id) && acceptsTerms(request, id) ? id : null;
    }

    /** By reflection, because Kafka is moving the coordinator's classes to another package. */
    private TransactionState describe(String transactionalId) {
        try {
            Object coordinator = Reflection.call(apis, "txnCoordinator");
            return (TransactionState) Reflection.call(coordinator, "handleDescribeTransactions", transactionalId);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Whether Kafka accepts the timeout, or the wish for two-phase commit. */
    private boolean acceptsTerms(Object request, String id) {
        InitProducerIdRequest init = (InitProducerIdRequest) requests.body(request);
        if (!hasTwoPhases(init)) {
            int timeoutMs = init.data().transactionTimeoutMs();
            return timeoutMs > 0 && timeoutMs <= apis.config().getInt("transaction.max.timeout.ms");
        }
        AclOperation operation = AclOperation.valueOf("TWO_PHASE_COMMIT");
        return apis.config().getBoolean("transaction.two.phase.commit.enable")
                && acls.allows(apis, requests.context(request), operation, ResourceType.TRANSACTIONAL_ID, id, false);
    }

    /** By reflection, because Kafka has it only since 4.1. */
    private static boolean hasTwoPhases(InitProducerIdRequest init) {
        try {
            return init.version() >= INIT_HAS_TWO_PHASES && (Boolean) Reflection.call(init.data(), "enable2Pc");
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public long producerIdOf(String transactionalId) {
        TransactionState known = describe(transactionalId);
        return known.errorCode() == Errors.NONE.code() ? known.producerId() : BrokerAdapter.NONE;
    }

    @Override
    public long producerId(Object request) {
        AbstractRequest body = requests.body(request);
        if (body instanceof AddOffsetsToTxnRequest offsets) {
            return offsets.data().producerId();
        }
        if (body instanceof EndTxnRequest end) {
            return end.data().producerId();
        }
        return body.version() < ADD_PARTITIONS_BY_BROKERS
                ? ((AddPartitionsToTxnRequest) body).data().v3AndBelowProducerId()
                : BrokerAdapter.NONE;
    }

    @Override
    public Presence presence(Object request) {
        if (!mayAdd(request)) {
            return Presence.NOT_LED;
        }
        AbstractRequest body = requests.body(request);
        if (body instanceof AddOffsetsToTxnRequest offsets) {
            return coordinatorPresence(
                    offsets.data().transactionalId(), offsets.data().producerId());
        }
        AddPartitionsToTxnRequestData data = ((AddPartitionsToTxnRequest) body).data();
        long producerId = data.v3AndBelowProducerId();
        Presence presence = coordinatorPresence(data.v3AndBelowTransactionalId(), producerId);
        if (presence == Presence.ABSENT) {
            for (AddPartitionsToTxnTopic topic : data.v3AndBelowTopics()) {
                for (int partition : topic.partitions()) {
                    if (broker.presence(new Batch(topic.name(), partition, producerId, 0, 0)) == Presence.PRESENT) {
                        return Presence.PRESENT;
                    }
                }
            }
        }
        return presence;
    }

    @Override
    public int timeoutMs(Object request) {
        AbstractRequest body = requests.body(request);
        if (body instanceof InitProducerIdRequest init) {
            return init.data().transactionTimeoutMs();
        }
        String id = body instanceof AddOffsetsToTxnRequest offsets
                ? offsets.data().transactionalId()
                : ((AddPartitionsToTxnRequest) body).data().v3AndBelowTransactionalId();
        return describe(id).transactionTimeoutMs();
    }

    @Override
    public int addedPartitions(Object request) {
        if (!(requests.body(request) instanceof AddPartitionsToTxnRequest add)) {
            return 1;
        }
        int count = countPartitions(add.data().v3AndBelowTopics());
        for (AddPartitionsToTxnTransaction transaction : add.data().transactions()) {
            count += transaction.verifyOnly() ? 0 : countPartitions(transaction.topics());
        }
        return count;
    }

    private static int countPartitions(AddPartitionsToTxnTopicCollection topics) {
        int count = 0;
        for (AddPartitionsToTxnTopic topic : topics) {
            count += topic.partitions().size();
        }
        return count;
    }

    @Override
    public List<Opening> openings(Object request) {
        List<Opening> openings = new ArrayList<>();
        if (requests.body(request) instanceof AddPartitionsToTxnRequest add) {
            for (AddPartitionsToTxnTopic topic : add.data().v3AndBelowTopics()) {
                // A hostile client may name a partition a million times.
                for (int partition : new HashSet<>(topic.partitions())) {
                    openings.add(new Opening(add.data().v3AndBelowProducerId(), topic.name(), partition));
                }
            }
        }
        return openings;
    }

    @Override
    public List<String> topics(Object request) {
        if (!(requests.body(request) instanceof AddPartitionsToTxnRequest add)) {
            return List.of();
        }
        return add.data().v3AndBelowTopics().valuesList().stream()
                .filter(topic -> !topic.partitions().isEmpty())
                .map(AddPartitionsToTxnTopic::name)
                .toList();
    }

    /** Kafka adds nothing of a request if it denies a part of it, or does not know a partition. */
    private boolean mayAdd(Object request) {
        RequestContext client = requests.context(request);
        AbstractRequest body = requests.body(request);
        if (body instanceof AddOffsetsToTxnRequest offsets) {
            String group = offsets.data().groupId();
            return acls.mayWrite(apis, client, offsets.data().transactionalId())
                    && acls.allows(apis, client, AclOperation.READ, ResourceType.GROUP, group, false);
        }
        AddPartitionsToTxnRequestData data = ((AddPartitionsToTxnRequest) body).data();
        if (!acls.mayWrite(apis, client, data.v3AndBelowTransactionalId())) {
            return false;
        }
        for (AddPartitionsToTxnTopic topic : data.v3AndBelowTopics()) {
            boolean isDenied = Topic.isInternal(topic.name()) || !broker.mayWrite(request, topic.name());
            if (isDenied && !topic.partitions().isEmpty()) {
                return false;
            }
            if (!topic.partitions().stream().allMatch(partition -> metadata.exists(topic.name(), partition))) {
                return false;
            }
        }
        return true;
    }

    private Presence coordinatorPresence(String transactionalId, long producerId) {
        TransactionState known = describe(transactionalId);
        if (known.errorCode() != Errors.NONE.code() || known.producerId() != producerId) {
            return Presence.NOT_LED;
        }
        return known.transactionState().equals(EMPTY) ? Presence.ABSENT : Presence.PRESENT;
    }

    @Override
    public void refuse(Object request, short errorCode, String message, Throttle throttle) {
        ApiException error = Errors.forCode(errorCode).exception(message);
        AbstractRequest body = requests.body(request);
        respond(request, throttle, toldMs -> {
            AbstractResponse answer = body.getErrorResponse(toldMs, error);
            // Older versions leave it out of the answer to InitProducerId.
            answer.maybeSetThrottleTimeMs(toldMs);
            return answer;
        });
        if (body instanceof AddPartitionsToTxnRequest add) {
            // Kafka keeps the request while the connection is throttled. It does not need the
            // partitions, of which there may be a million.
            add.data().setV3AndBelowTopics(new AddPartitionsToTxnTopicCollection());
        }
    }

    @Override
    public long emptyAbort(Object request) {
        EndTxnRequest body = (EndTxnRequest) requests.body(request);
        EndTxnRequestData data = body.data();
        if (data.committed() || body.version() >= END_ACCEPTS_EMPTY) {
            return BrokerAdapter.NONE;
        }
        if (!acls.mayWrite(apis, requests.context(request), data.transactionalId())) {
            return BrokerAdapter.NONE;
        }
        TransactionState known = describe(data.transactionalId());
        return known.errorCode() == Errors.NONE.code()
                        && known.transactionState().equals(EMPTY)
                        && known.producerId() == data.producerId()
                        && known.producerEpoch() == data.producerEpoch()
                ? data.producerId()
                : BrokerAdapter.NONE;
    }

    @Override
    public void confirmAbort(Object request) {
        respond(
                request,
                Throttle.NONE,
                toldMs -> new EndTxnResponse(new EndTxnResponseData().setThrottleTimeMs(toldMs)));
    }

    /** Kafka's own quota counts the request, as any other. The longest throttle time counts. */
    private void respond(Object request, Throttle throttle, IntFunction<AbstractResponse> response) {
        int timeThrottleMs = quotas.countTime(apis, request, System.currentTimeMillis());
        AbstractResponse answer = response.apply(Math.max(timeThrottleMs, throttle.toldMs()));
        if (timeThrottleMs > throttle.mutedMs()) {
            requests.setThrottleTime(request, timeThrottleMs);
            quotas.throttleForTime(apis, request, timeThrottleMs);
        } else if (throttle.mutedMs() > 0) {
            requests.setThrottleTime(request, throttle.mutedMs());
            quotas.throttle(apis, request, throttle.mutedMs());
        }
        requests.sendResponse(apis, request, answer);
    }
}
