package io.tollgate.kafka.keep.list;

import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.KeepListener;

/** The parts that bound the responses to DescribeProducers and ListTransactions. */
public record Listings(ResponseAllowance allowance, ProducerLists producerLists, IdWalks idWalks) {
    public static Listings of(HeapState heap, KeepListener listener) {
        ResponseAllowance allowance = ResponseAllowance.ofFreeHeap(heap, listener);
        return new Listings(
                allowance, new ProducerLists(heap.shares(), allowance), new IdWalks(heap, listener, allowance));
    }
}
