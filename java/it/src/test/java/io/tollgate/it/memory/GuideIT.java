package io.tollgate.it.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.Store;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.client.RawProducer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Takes one broker through the leak of docs/guide.md, and runs each command of that page. Their
 * output must have each sample of the page. It also goes to target/guide.txt.
 */
@Ci
class GuideIT {
    private static final String TOPIC = "orders";
    private static final int HEAP_MB = 512;
    private static final int PARTITIONS = 50;
    private static final long FIRST_ID = 1_000_000;
    private static final int MOST_IDS = 50_000;
    private static final int IDS_PER_READING = 20;

    private final StringBuilder transcript = new StringBuilder();
    private BrokerProcess broker;
    private RawProducer checkout;
    private IncidentPage page;
    private long nextId = FIRST_ID;

    @Test
    void a_leak_goes_through_each_stage(@TempDir Path home) throws Exception {
        try (BrokerProcess started = Guarded.broker("guide")
                        .heapMb(HEAP_MB)
                        .property("producer.id.quota.heap.share", "0.002")
                        .jvmArgument(Guarded.heapWindow(15_000))
                        .property("producer.id.expiration.check.interval.ms", "1000")
                        .start();
                RawProducer client = new RawProducer(started, "", 60_000)) {
            broker = started;
            checkout = client;
            checkout.setClientId("checkout");
            page = new IncidentPage(broker, HEAP_MB, home, IncidentPage.read("guide.md"));
            broker.createTopic(TOPIC, PARTITIONS);
            status(0, "watches");
            pack();
            passStockLimit();
            moveToDisk();
            refuse();
            recover();
            checkLog();
            checkSamples();
            assertEquals(Set.of(), page.notRun());
        } finally {
            Files.writeString(BuildTree.itTarget().resolve("guide.txt"), transcript);
        }
    }

    private void pack() throws Exception {
        leakUntil(() -> total("PackedEntries") > 10_000 && namesLeak());
        status(1, "keeps producers packed");
        expect("\t" + (nextId - FIRST_ID) * PARTITIONS, page.run("ProducerIdCount"));
        expect(TOPIC, page.run("tollgate advise"));
    }

    private void passStockLimit() throws Exception {
        leakUntil(() -> total("BeyondStockLimit") == 1);
        status(1, "is beyond the stock limit");
        assertEquals(0, total("StoredEntries"));
    }

    private void moveToDisk() throws Exception {
        leakUntil(() -> total("StoredEntries") > 0);
        status(1, "keeps producers on disk");
        assertEquals(0, total("HeapRefusals"));
    }

    private void refuse() throws Exception {
        Store.block(broker);
        Errors error;
        do {
            error = newProducer(checkout);
        } while (error == Errors.NONE);
        assertEquals(Errors.REQUEST_TIMED_OUT, error);
        Eventually.assertEquals(2L, () -> total("HeapStep"));
        status(2, "refuses new producers");
        try (RawProducer bystander = new RawProducer(broker, "", 60_000, "127.0.0.2")) {
            assertEquals(Errors.NONE, newProducer(bystander));
        }
    }

    private void recover() throws Exception {
        Store.unblock(broker);
        // This setting stands in for a day of waiting.
        set("producer.id.expiration.ms", "1000");
        Eventually.assertEquals(0L, () -> total("PackedEntries"));
        Eventually.assertEquals(0L, () -> total("HeapStep"));
        Eventually.assertContains("Tollgate is within the stock limit", broker::log);
        Eventually.assertEquals(false, this::namesLeak);
        status(0, "watches");
    }

    private boolean namesLeak() throws Exception {
        return !broker.attribute(Guarded.TOTALS, "StopAdvice").equals("");
    }

    private void checkLog() throws Exception {
        String log = page.run("grep ");
        transcript.append(log).append('\n');
        int previous = -1;
        for (String action : List.of("packs", "moves", "cannot move", "refuses new")) {
            int position = log.indexOf("Tollgate " + action + " producers");
            assertTrue(position > previous, action + " is missing or out of order: " + log);
            previous = position;
        }
    }

    private void checkSamples() throws Exception {
        String printed = wording(transcript.toString());
        String[] blocks = IncidentPage.read("guide.md").split("```text\n");
        assertTrue(blocks.length > 5, "the page has lost its samples");
        for (String block : List.of(blocks).subList(1, blocks.length)) {
            String sample = wording(block.split("```")[0].replace("...", ""));
            assertTrue(printed.contains(sample), "no command has printed: " + sample);
        }
    }

    /**
     * The page has the numbers of a larger broker, and breaks long lines. A forecast needs minutes
     * of history, which only a slow run has. DiagnosisTest checks its wording.
     */
    private static String wording(String text) {
        return text.replace("localhost", "127.0.0.1")
                .replaceAll("\\d[\\d.]*( (s|min|h)\\b)?", "N")
                .replaceAll("; (heap|disk) limit in about N", "")
                .replaceAll("\\s+", " ")
                .strip();
    }

    private void leakUntil(Callable<Boolean> isReached) throws Exception {
        while (!isReached.call()) {
            for (int i = 0; i < IDS_PER_READING; i++) {
                assertEquals(Errors.NONE, newProducer(checkout));
            }
        }
    }

    private Errors newProducer(RawProducer client) throws Exception {
        assertTrue(nextId < FIRST_ID + MOST_IDS, "the next stage does not begin");
        return client.send(TOPIC, PARTITIONS, nextId++).error();
    }

    private void status(int exitStatus, String words) throws Exception {
        String output = page.run(".jar status", " && echo exit status 0 || echo exit status $?");
        expect(words, output);
        assertTrue(output.endsWith("exit status " + exitStatus), output);
    }

    private void expect(String words, String output) {
        transcript.append(output).append("\n\n");
        assertTrue(output.contains(words), output);
    }

    private long total(String attribute) throws Exception {
        return Guarded.total(broker, attribute);
    }

    private void set(String setting, String value) throws Exception {
        AlterConfigOp change = new AlterConfigOp(new ConfigEntry(setting, value), AlterConfigOp.OpType.SET);
        try (Admin admin = broker.admin()) {
            admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.BROKER, ""), List.of(change)))
                    .all()
                    .get();
        }
    }
}
