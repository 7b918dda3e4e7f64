package io.tollgate.kafka.broker;

import static io.tollgate.kafka.store.block.PackedEntry.NONE;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.kafka.store.block.PackedEntry;
import java.lang.ref.Reference;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the size that the stock limit counts for an entry with the heap of real JVMs. */
class ObjectLayoutTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "-XX:-UseCompactObjectHeaders",
                "-XX:+UseCompactObjectHeaders",
                "-XX:-UseCompressedOops",
                "-XX:-UseCompressedOops -XX:+UseCompactObjectHeaders",
                "-XX:ObjectAlignmentInBytes=16"
            })
    void an_entry_counts_at_its_real_size(String options) throws Exception {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of(options.split(" ")));
        // With these, the used heap has neither dead objects nor a thread's empty buffer.
        command.addAll(List.of("-XX:+UseSerialGC", "-XX:MarkSweepDeadRatio=0", "-XX:-UseTLAB"));
        command.addAll(List.of("-XX:TieredStopAtLevel=1", "-Xmx256m"));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), Measure.class.getName()));
        Process jvm = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        String[] sizes = new String(jvm.getInputStream().readAllBytes(), StandardCharsets.UTF_8).split(" ");
        assertEquals(0, jvm.waitFor());

        assertEquals(Double.parseDouble(sizes[0]), Integer.parseInt(sizes[1]), 1);
    }

    /** Prints the real bytes of an entry, and the counted ones. */
    static final class Measure {
        /** A map of this size has the average number of places for each key. */
        private static final int ENTRIES = 1 << 17;

        private Measure() {}

        public static void main(String[] arguments) {
            int counted = ObjectSizes.HERE.smallEntry();
            Map<Long, Object> entries = new HashMap<>();
            long before = liveBytes();
            for (long id = 1_000; entries.size() < ENTRIES; id++) {
                PackedEntry entry = new PackedEntry(id, (short) 0, NONE, 0, NONE, new long[PackedEntry.FIELDS]);
                entries.put(id, KafkaEntries.CODEC.fromPacked(entry));
            }
            double real = (double) (liveBytes() - before) / ENTRIES;
            Reference.reachabilityFence(entries);
            System.out.print(real + " " + counted);
        }

        private static long liveBytes() {
            System.gc();
            return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
        }
    }
}
