package io.tollgate.kafka.heap.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.heap.state.IdleClock.OffsetSample;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class IdleFileTest {
    private static final Path STORED = Path.of("../../tests/compat/idle-1");

    @TempDir
    private Path folder;

    @Test
    void the_stored_file_of_version_1_has_the_promised_offset_samples_and_fits_its_log() throws IOException {
        List<String> promised = Files.readAllLines(STORED.resolve("marks.txt")).stream()
                .filter(line -> !line.startsWith("#"))
                .toList();
        List<String> loaded = new SavedClock(() -> STORED, List::of)
                .load().stream()
                        .map(sample -> -sample.clockMs() + " " + sample.endOffset() + " " + sample.wallMs())
                        .toList();
        assertEquals(promised, loaded);
    }

    @Test
    void a_file_reads_as_it_was_written_and_any_damage_is_refused() throws IOException {
        Path file = folder.resolve(IdleFile.NAME);
        Random random = new Random(1);
        for (int round = 0; round < 300; round++) {
            List<OffsetSample> samples = Stream.generate(
                            () -> new OffsetSample(random.nextLong(), random.nextLong(), random.nextLong()))
                    .limit(random.nextInt(IdleClock.MAX_SAMPLES + 1))
                    .toList();
            IdleFile saved =
                    new IdleFile(new LogIdentity(random.nextInt(), random.nextInt()), random.nextLong(), samples);
            saved.write(file);
            assertEquals(saved, IdleFile.read(file));

            byte[] bytes = Files.readAllBytes(file);
            switch (round % 3) {
                case 0 -> bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
                case 1 -> bytes = Arrays.copyOf(bytes, random.nextInt(bytes.length));
                default -> bytes = Arrays.copyOf(bytes, bytes.length + 1 + random.nextInt(9));
            }
            Files.write(file, bytes);
            assertThrows(IOException.class, () -> IdleFile.read(file));
        }
    }

    @Test
    void a_file_from_a_newer_release_is_not_called_damaged() throws IOException {
        byte[] bytes = Files.readAllBytes(STORED.resolve(IdleFile.NAME));
        bytes[5] = 2;
        Path file = Files.write(folder.resolve(IdleFile.NAME), bytes);
        String message =
                assertThrows(IOException.class, () -> IdleFile.read(file)).getMessage();
        assertTrue(message.contains("version 2"), message);
    }

    private void writeEpochs(String lines) throws IOException {
        Files.writeString(folder.resolve("leader-epoch-checkpoint"), lines.replace(';', '\n'));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "nothing has changed, 0;2;3 0;5 100, 9223372036854775807",
        "a new leader appends, 0;3;3 0;5 100;6 200, 200",
        "a truncation has removed the epoch, 0;2;3 0;7 40, 40",
        "retention has removed all older epochs, 0;1;7 300, 0",
        "the log is empty, 0;0, 0",
        "the file is empty, '', 0"
    })
    void offsets_are_valid_up_to_the_first_later_epoch(String name, String later, long offset) throws IOException {
        writeEpochs("0;2;3 0;5 100");
        LogIdentity identity = LogIdentity.of(folder);
        writeEpochs(later);
        assertEquals(offset, identity.firstLaterOffset(folder));
    }

    @ParameterizedTest
    @ValueSource(strings = {"1;1;0 0", "0", "0;2;0 0", "0;1;0", "0;1;0 x", "\0\0\0"})
    void an_unknown_or_damaged_epoch_checkpoint_is_refused(String lines) throws IOException {
        writeEpochs(lines);
        assertThrows(IOException.class, () -> LogIdentity.of(folder));
    }
}
