package io.tollgate.kafka.heap;

import io.tollgate.kafka.heap.state.HeapState;
import io.tollgate.kafka.heap.state.KeepListener;

/** The parts that bound the responses to DescribeProducers and ListTransactions. */
public record Listings(ResponseAllowance allowance, ProducerLists producerLists, IdWalks idWalks) {
    public static Listings of(HeapState heap, KeepListener listener) {
        ResponseAllowance allowance = ResponseAllowance.ofFreeHeap(heap, listener);
        return new Listings(
                allowance, new ProducerLists(heap.shares(), allowance), new IdWalks(heap, listener, allowance));
    }
}
