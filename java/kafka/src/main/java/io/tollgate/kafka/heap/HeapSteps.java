package io.tollgate.kafka.heap;

import io.tollgate.kafka.heap.snapshot.Dependence;
import io.tollgate.kafka.heap.state.HeapState;
import io.tollgate.kafka.heap.state.KeepListener;
import io.tollgate.kafka.heap.steps.Merger;
import io.tollgate.kafka.heap.steps.Packer;
import io.tollgate.kafka.heap.steps.Sensors;

/** The parts that shrink producer state within the heap. None of them writes a file. */
public record HeapSteps(Packer packer, IdPacker ids, Merger merger, Sensors sensors) {
    public static HeapSteps of(HeapState heap, KeepListener listener, Dependence dependence) {
        return new HeapSteps(
                new Packer(heap, listener),
                new IdPacker(heap, listener, dependence),
                new Merger(heap),
                new Sensors(heap, listener));
    }
}
