package io.tollgate.it.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tollgate.it.Release;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Jmx;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.ClientRun;
import io.tollgate.it.client.PartitionFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts a stock broker with two log directories, with the least heap that the tool advises. */
@Release
class RestartHeapIT {
    private static final String TOPIC = "flood";
    private static final int PARTITIONS = 6;
    private static final int CLEANER_MB = 128;
    private static final long MB = 1 << 20;

    @TempDir
    private Path temp;

    private BrokerBuilder builder;
    private BrokerProcess broker;
    private Path secondDirectory;

    @Test
    void the_broker_starts_with_the_advised_heap() throws Exception {
        builder = BrokerProcess.builder("restart-heap").data(temp.resolve("first"));
        try (BrokerProcess started = builder.start()) {
            broker = started;
            broker.createTopic(TOPIC, PARTITIONS);
            broker.stop();
            addSecondDirectory();
            allThreadsReadExpiredEntries();
            entriesThatStayLeaveRoomForTheCleaner();
        }
    }

    private void allThreadsReadExpiredEntries() throws Exception {
        fill(200_000);
        Guarded.append(broker, "num.recovery.threads.per.data.dir", "3");
        Guarded.append(broker, "producer.id.expiration.ms", "1");
        JsonNode advice = advise(CLEANER_MB);
        assertEquals(PARTITIONS * 200_000, advice.get("entries_read_at_once").asLong());
        start((int) Math.ceil(advice.get("least_broker_heap_bytes").asDouble() / MB));
        assertEquals(0, loadedEntries());
        broker.stop();
    }

    /** After a crash, and with a partition that the broker no longer owns. */
    private void entriesThatStayLeaveRoomForTheCleaner() throws Exception {
        fill(50_000);
        Path stray = Files.createDirectory(secondDirectory.resolve("gone-0." + "0f".repeat(16) + "-stray"));
        try (Stream<Path> files = Files.list(partition(broker.data(), 0))) {
            for (Path file : files.toList()) {
                Files.copy(file, stray.resolve(file.getFileName()));
            }
        }
        for (Path directory : List.of(broker.data(), secondDirectory)) {
            Files.delete(directory.resolve(".kafka_cleanshutdown"));
        }
        Guarded.append(broker, "num.recovery.threads.per.data.dir", "2");
        Guarded.append(broker, "producer.id.expiration.ms", "86400000");
        Guarded.append(broker, "log.cleaner.dedupe.buffer.size", Long.toString(CLEANER_MB * MB));
        int heapMb = leastHeapThatFits();
        long advised = advise(heapMb).get("entries").asLong();
        assertEquals((PARTITIONS + 1) * 50_000, advised);
        start(heapMb);
        assertEquals(advised, loadedEntries());
    }

    private void addSecondDirectory() throws IOException {
        secondDirectory = Files.createDirectory(temp.resolve("second"));
        String meta = Files.readString(broker.data().resolve("meta.properties"));
        Files.writeString(
                secondDirectory.resolve("meta.properties"),
                meta.replaceFirst("directory.id=.*", "directory.id=" + Uuid.randomUuid()));
        Guarded.append(broker, "log.dirs", broker.data() + "," + secondDirectory);
    }

    /** Gives each partition so many producers. Odd partitions go into the second directory. */
    private void fill(int producers) throws IOException {
        for (int number = 0; number < PARTITIONS; number++) {
            Path first = partition(broker.data(), number);
            Path second = partition(secondDirectory, number);
            if (Files.exists(second)) {
                Files.move(second, first);
            }
            try (PartitionFiles files = new PartitionFiles(broker, TOPIC, number)) {
                files.addProducers(producers);
                files.snapshot();
            }
            if (number % 2 == 1) {
                Files.move(first, second);
            }
        }
    }

    private static Path partition(Path directory, int number) {
        return directory.resolve(TOPIC + "-" + number);
    }

    private int leastHeapThatFits() throws Exception {
        int tooSmall = CLEANER_MB;
        int enough = 1_024;
        while (enough - tooSmall > 1) {
            int middle = (tooSmall + enough) / 2;
            if (advise(middle).get("fits").asBoolean()) {
                enough = middle;
            } else {
                tooSmall = middle;
            }
        }
        return enough;
    }

    private JsonNode advise(int heapMb) throws Exception {
        String properties = broker.logFile().resolveSibling("server.properties").toString();
        ToolRun run = ToolRun.of(temp, "advise", "advise", properties, "--heap", heapMb + "m", "--json");
        assertEquals(0, run.status(), run.errors());
        return new ObjectMapper().readTree(run.output()).get("restart");
    }

    private void start(int heapMb) throws Exception {
        ClientRun.tell("  starts with the advised -Xmx%dm", heapMb);
        builder.heapMb(heapMb);
        broker.start();
        try (Admin admin = broker.admin()) {
            Topics.awaitLeaders(admin, TOPIC, PARTITIONS);
        }
    }

    /** ProducerIdCount leaves out stray partitions. */
    private long loadedEntries() throws Exception {
        try (Jmx jmx = broker.openJmx()) {
            return jmx.diagnose("gcClassHistogram")
                    .lines()
                    .map(line -> line.strip().split("\\s+"))
                    .filter(columns -> columns.length > 3 && columns[3].endsWith(".ProducerStateEntry"))
                    .mapToLong(columns -> Long.parseLong(columns[1]))
                    .sum();
        }
    }
}
