package io.tollgate.kafka.store.block;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class NumberReaderTest {
    private final Random random = new Random(1);

    @Test
    void numbers_of_each_length_are_read_and_skipped_at_any_distance_from_the_end() {
        for (int round = 0; round < 2_000; round++) {
            int minShift = round % Long.SIZE;
            long[] numbers = LongStream.generate(() -> random.nextLong() >>> random.nextInt(minShift, Long.SIZE))
                    .limit(random.nextInt(40))
                    .toArray();
            NumberWriter out = new NumberWriter(0);
            LongStream.of(numbers).forEach(out::unsigned);
            byte[] bytes = out.toArray();

            NumberReader in = new NumberReader(bytes, 0);
            for (int i = 0; i < numbers.length; i++) {
                assertEquals(numbers[i], in.unsigned());
                NumberReader skipping = new NumberReader(bytes, 0);
                skipping.skipNumbers(i + 1);
                assertEquals(in.position(), skipping.position());
            }
            assertThrows(DamagedException.class, () -> new NumberReader(bytes, 0).skipNumbers(numbers.length + 1));
        }
    }
}
