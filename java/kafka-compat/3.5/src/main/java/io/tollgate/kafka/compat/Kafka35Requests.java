package io.tollgate.kafka.compat;

import java.util.Map;
import kafka.network.RequestChannel;
import kafka.server.KafkaApis;
import org.apache.kafka.common.memory.MemoryPool;
import org.apache.kafka.common.memory.SimpleMemoryPool;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestContext;
import scala.Option;

/** 3.5 to 4.3: a request is a Scala class inside RequestChannel. */
public final class Kafka35Requests implements Requests {
    @Override
    public ProduceRequest produceBody(Object request) {
        return (ProduceRequest) body(request);
    }

    /**
     * Kafka's body() does the same, but has another signature since 3.8. Only of requests that
     * change settings, loggableRequest() makes a copy.
     */
    @Override
    public AbstractRequest body(Object request) {
        return ((RequestChannel.Request) request).loggableRequest();
    }

    @Override
    public RequestContext context(Object request) {
        return ((RequestChannel.Request) request).context();
    }

    @Override
    public int sizeInBytes(Object request) {
        return ((RequestChannel.Request) request).sizeInBytes();
    }

    @Override
    public void setThrottleTime(Object request, int throttleMs) {
        ((RequestChannel.Request) request).apiThrottleTimeMs_$eq(throttleMs);
    }

    @Override
    public void sendResponse(KafkaApis apis, Object request, AbstractResponse response) {
        apis.requestChannel().sendResponse((RequestChannel.Request) request, response, Option.empty());
    }

    @Override
    public void closeConnection(KafkaApis apis, Object request, Map<Errors, Integer> errors) {
        apis.requestChannel().closeConnection((RequestChannel.Request) request, errors);
    }

    @Override
    public boolean canResubmit(Object request) {
        RequestChannel.Request produce = (RequestChannel.Request) request;
        MemoryPool pool = produce.memoryPool();
        return !produce.isForwarded() && (pool == MemoryPool.NONE || pool instanceof SimpleMemoryPool);
    }

    @Override
    public boolean isReleased(Object request) {
        return ((RequestChannel.Request) request).buffer() == null;
    }

    @Override
    public void resubmit(KafkaApis apis, Object request) {
        RequestChannel.Request produce = (RequestChannel.Request) request;
        // The first thread has set it. Left set, Kafka's metrics would count the delay twice.
        produce.apiLocalCompleteTimeNanos_$eq(-1);
        apis.requestChannel().sendRequest(produce);
    }
}
