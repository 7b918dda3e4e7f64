package io.tollgate.kafka.keep.state;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.store.ids.IdTotals;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

/** The agent counts the sizes in tests/vectors/sizes.csv, as the tool does. */
class SizeVectorsTest {
    @ParameterizedTest
    @CsvFileSource(files = "../../tests/vectors/sizes.csv", numLinesToSkip = 1)
    void each_size_is_that_of_the_tool(String name, int pointerBytes, long bytes) {
        ObjectSizes sizes = pointerBytes == 4 ? ObjectSizes.COMPRESSED : ObjectSizes.UNCOMPRESSED;
        long counted = switch (name) {
            case "entry" -> sizes.entry();
            case "small_entry" -> sizes.smallEntry();
            case "open_transaction" -> sizes.openTransaction();
            case "packed_entry" -> new Usage().bytesPerEntry();
            case "transactional_id" -> sizes.transactionalId();
            case "partition_of_transaction" -> sizes.partition();
            case "packed_transactional_id" -> IdTotals.PACKED_BYTES;
            default -> throw new IllegalArgumentException(name);
        };
        assertEquals(bytes, counted);
    }
}
