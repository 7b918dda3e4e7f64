package io.tollgate.kafka.store.ids;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.ObjectSizes;
import java.util.Locale;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

/** Transactional IDs take what tests/vectors/ids.csv says, as the tool assumes. */
class IdVectorsTest {
    @ParameterizedTest
    @CsvFileSource(files = "../../tests/vectors/ids.csv", numLinesToSkip = 1)
    void the_sizes_are_those_of_the_tool(String prefix, int digits, int count, long heapBytes, long packedBytes) {
        PackedIds packed = new PackedIds();
        long nameBytes = 0;
        for (int n = 0; n < count; n++) {
            String name = prefix + String.format(Locale.ROOT, "%0" + digits + "d", n);
            long timeMs = 1_800_000_000_000L + 20L * n;
            packed.put(IdRow.keyOf(name), new long[] {timeMs, timeMs - 1_000, n, 1, 1, -1, 900_000, 2});
            nameBytes += ObjectSizes.ofText(name);
        }
        IdTotals totals = new IdTotals(0, 0, count, nameBytes, packed.heapBytes());
        assertEquals(heapBytes, totals.bytesAsUnpacked(ObjectSizes.COMPRESSED.transactionalId()));
        long bytes = totals.blockBytes();
        assertTrue(bytes <= packedBytes && bytes >= packedBytes / 2, bytes + " bytes");
    }
}
