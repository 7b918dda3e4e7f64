package io.tollgate.kafka.broker;

import org.apache.kafka.common.message.DescribeProducersResponseData.PartitionResponse;
import org.apache.kafka.common.protocol.Errors;

/** One partition's part of a response to DescribeProducers. */
public final class KafkaProducerList {
    private KafkaProducerList() {}

    /** Returns an error in place of this part, after which Kafka's admin client asks again. */
    public static Object askAgain(Object part) {
        return new PartitionResponse()
                .setPartitionIndex(((PartitionResponse) part).partitionIndex())
                .setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code())
                .setErrorMessage("Tollgate: other responses take the broker's free heap. Ask again");
    }
}
