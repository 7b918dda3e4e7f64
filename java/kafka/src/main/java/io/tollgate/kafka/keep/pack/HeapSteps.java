package io.tollgate.kafka.keep.pack;

import io.tollgate.kafka.keep.disk.Dependence;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.KeepListener;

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
