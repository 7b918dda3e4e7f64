package io.tollgate.kafka.explain.removal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.explain.removal.LogSurvey.Segment;
import io.tollgate.kafka.explain.removal.RetainedProducers.Log;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.plan.Limits;
import io.tollgate.kafka.keep.state.StockLimit.StockHeap;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

class RetainedProducersTest {
    @Test
    void the_time_is_that_of_the_deletion_that_leaves_few_enough() {
        RetainedProducers retained = new RetainedProducers(List.of(
                new Log("orders", 5, 100, List.of(new Segment(9, 40, 30), new Segment(0, 60, 10))),
                new Log("clicks", 0, 5, List.of(new Segment(0, 20, 20))),
                new Log("accounts", 7, HeapAdapter.NO_RETENTION, List.of(new Segment(0, 3, 0)))));
        assertEquals(127, retained.count());
        assertEquals("orders", retained.topTopic());
        assertEquals(OptionalLong.of(25), retained.timeOfAtMost(107));
        assertEquals(OptionalLong.of(110), retained.timeOfAtMost(106));
        assertEquals(OptionalLong.of(130), retained.timeOfAtMost(7));
        assertEquals(OptionalLong.empty(), retained.timeOfAtMost(6));
    }

    @ParameterizedTest
    @CsvFileSource(files = "../../tests/vectors/removal.csv", numLinesToSkip = 1)
    void the_limit_is_that_of_the_tool(long heapBytes, long cleanerBytes, long producers) {
        StockHeap heap = new StockHeap(heapBytes, cleanerBytes + Jvm.real().workingBytes(), new Limits(0, 0, 0));
        ObjectSizes sizes = heapBytes < 32L << 30 ? ObjectSizes.COMPRESSED : ObjectSizes.UNCOMPRESSED;
        assertEquals(producers, heap.roomForReplay() / sizes.smallEntry());
    }
}
