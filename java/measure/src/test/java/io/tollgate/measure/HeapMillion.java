package io.tollgate.measure;

import static io.tollgate.measure.DocsPart.format;
import static io.tollgate.measure.Probed.MILLION;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.it.broker.Topics;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Times what Kafka does with all entries of a partition, which has a million. The stock and the
 * guarded broker run in turn, and each round starts both from the files that the stock one wrote.
 */
class HeapMillion {
    private static final String TOPIC = "large";
    private static final int ROUNDS = 3;
    private static final int REPEATS = 3;

    private enum Work {
        ROLL("roll"),
        EXPIRE_NONE("expiry of none"),
        EXPIRE_ALL("expiry of all"),
        LOAD_STOCK("load, stock snapshot"),
        LOAD_OWN("load, own files");

        final String description;

        Work(String description) {
            this.description = description;
        }
    }

    private static final class Times {
        private final Map<Work, List<Took>> all = new EnumMap<>(Work.class);

        void add(Work work, Took took) {
            all.computeIfAbsent(work, first -> new ArrayList<>()).add(took);
        }

        double median(Work work, ToDoubleFunction<Took> time) {
            double[] sorted = all.get(work).stream().mapToDouble(time).sorted().toArray();
            return sorted[sorted.length / 2];
        }

        List<String> row(String side, int heapMb) {
            List<String> row = new ArrayList<>(List.of(format("%s, %,d MiB", side, heapMb)));
            for (Work work : Work.values()) {
                row.add(format("%,.0f (%,.0f)", median(work, Took::cpuMs), median(work, Took::ms)));
            }
            return row;
        }
    }

    @Test
    void a_roll_the_expiry_and_a_start_take_no_longer_than_kafkas(@TempDir Path directory) throws Exception {
        Times ofStock = new Times();
        Times ofGuarded = new Times();
        try (Probed stock = Probed.stock(directory);
                Probed guarded = Probed.guarded(directory)) {
            guarded.broker().createTopic(TOPIC, 1);
            guarded.stop();
            stock.broker().createTopic(TOPIC, 1);
            stock.probe().fill(TOPIC, OneShots.Shape.BUSY, MILLION);
            stock.probe().roll(TOPIC);
            stock.stop();
            Path files = Files.createDirectory(directory.resolve("files"));
            copy(partition(stock), files);
            for (int round = 0; round < ROUNDS; round++) {
                round(stock, files, ofStock);
                stock.stop();
                round(guarded, files, ofGuarded);
                Probed.assertNothingLost(guarded.broker());
                guarded.stop();
            }
        }
        DocsPart.show(table(ofStock, ofGuarded));
        List<Work> slower = Stream.of(Work.values())
                .filter(work -> ofGuarded.median(work, Took::cpuMs) > ofStock.median(work, Took::cpuMs))
                .toList();
        assertEquals(List.of(), slower, "slower than Kafka");
    }

    private static List<List<String>> table(Times stock, Times guarded) {
        List<String> head = new ArrayList<>(List.of("median CPU time (elapsed), ms"));
        for (Work work : Work.values()) {
            head.add(work.description);
        }
        return List.of(head, stock.row("stock", Probed.STOCK_HEAP_MB), guarded.row("guarded", Probed.GUARDED_HEAP_MB));
    }

    private static void round(Probed side, Path files, Times times) throws Exception {
        copy(files, partition(side));
        times.add(Work.LOAD_STOCK, start(side));
        for (int i = 0; i < REPEATS; i++) {
            times.add(Work.ROLL, side.probe().roll(TOPIC));
            times.add(Work.EXPIRE_NONE, side.probe().expire(TOPIC, 0));
        }
        side.stop();
        times.add(Work.LOAD_OWN, start(side));
        times.add(Work.EXPIRE_ALL, side.probe().expire(TOPIC, Probed.ALL_EXPIRED_MS));
        assertEquals(0, side.broker().producerIdCount());
    }

    private static Took start(Probed side) throws Exception {
        side.broker().start();
        try (Admin admin = side.broker().admin()) {
            Topics.awaitLeaders(admin, TOPIC, 1);
        }
        assertEquals(MILLION, side.broker().producerIdCount());
        return side.probe().load(TOPIC);
    }

    private static Path partition(Probed side) {
        return side.broker().data().resolve(TOPIC + "-0");
    }

    /** Replaces a partition's files. It keeps its topic's ID. */
    private static void copy(Path from, Path to) throws IOException {
        for (Path file : logFiles(to)) {
            Files.delete(file);
        }
        for (Path file : logFiles(from)) {
            Files.copy(file, to.resolve(file.getFileName()));
        }
    }

    private static List<Path> logFiles(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> !file.endsWith("partition.metadata")).toList();
        }
    }
}
