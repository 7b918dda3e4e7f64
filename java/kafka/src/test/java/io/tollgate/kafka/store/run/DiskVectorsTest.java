package io.tollgate.kafka.store.run;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.kafka.lives.DiskBound;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

/** Entries on disk take what tests/vectors/disk.csv says, as the tool assumes. */
class DiskVectorsTest {
    @ParameterizedTest
    @CsvFileSource(files = "../../tests/vectors/disk.csv", numLinesToSkip = 1)
    void the_index_and_the_files_have_the_sizes_of_the_tool(long entries, long indexBytes, long diskBytes) {
        long packedBytes = entries * DiskBound.BYTES_OF_ENTRY;
        assertEquals(indexBytes, packedBytes * Extent.HEAP_BYTES / Extent.TARGET_BYTES);
        assertEquals(diskBytes, packedBytes * DiskBound.COPIES);
    }
}
