package io.tollgate.it.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Jmx;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import javax.management.JMException;
import org.apache.kafka.common.protocol.Errors;

/**
 * Runs a program from {@code tests/clients/} against a guarded broker. Compares what the program
 * reported, what the broker counted, and what a Java consumer reads from the topic.
 *
 * @param program its name under target/clients
 * @param errors error responses to Produce and AddPartitionsToTxn requests, by the name of the
 *     error. Counts only refusals, and errors that would show batches out of order.
 * @param admitted producer IDs that were charged, or passed after the longest wait of a transaction
 * @param overQuotaS seconds from the first refusal until the last producer was refused or admitted
 * @param lost messages that were acknowledged but are not in the log
 * @param twice messages that are in the log more than once
 * @param disordered producers whose messages are out of order
 * @param unknown messages in the log that were never sent, or that were aborted
 * @param inLog messages that a read_committed consumer gets
 */
public record ClientRun(
        String program,
        String mode,
        ClientProgram.Load load,
        ClientProgram.Result result,
        Map<String, Long> errors,
        long admitted,
        double overQuotaS,
        List<String> lost,
        List<String> twice,
        List<Integer> disordered,
        List<String> unknown,
        int inLog) {
    private static final Duration LIMIT = Duration.ofMinutes(8);
    private static final Duration LOOK_EVERY = Duration.ofMillis(250);
    private static final int TELL_EVERY = 40;
    private static final List<Errors> WATCHED = List.of(
            Errors.THROTTLING_QUOTA_EXCEEDED,
            Errors.REQUEST_TIMED_OUT,
            Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
            Errors.UNKNOWN_PRODUCER_ID,
            Errors.INVALID_PRODUCER_EPOCH);

    public static ClientRun of(BrokerProcess broker, String program, String mode, ClientProgram.Load load)
            throws Exception {
        return of(broker, program, mode, program + "-" + mode, load);
    }

    /** @param topic a new one; the program's transactional IDs are TOPIC-0, TOPIC-1 and so on */
    public static ClientRun of(BrokerProcess broker, String program, String mode, String topic, ClientProgram.Load load)
            throws Exception {
        broker.createTopic(topic, 1);
        try (Jmx jmx = broker.openJmx()) {
            long admitted = admitted(jmx);
            long throttled = count(jmx, "Throttled");
            Map<String, Long> before = errors(jmx);
            ClientProgram.Result result;
            long first = 0;
            long last = 0;
            try (ClientProgram running = ClientProgram.start(program, mode, broker, topic, load)) {
                long start = System.nanoTime();
                long seen = throttled + admitted;
                for (int look = 1; !running.waitFor(LOOK_EVERY); look++) {
                    long now = System.nanoTime();
                    long counted = count(jmx, "Throttled");
                    long decided = counted + admitted(jmx);
                    if (counted > throttled && decided > seen) {
                        seen = decided;
                        first = first == 0 ? now : first;
                        last = now;
                    }
                    if (look % TELL_EVERY == 0) {
                        tell(
                                "  %s, %s, %.0f s: %d of %d producers admitted, %,d requests refused",
                                program,
                                mode,
                                (now - start) / 1e9,
                                admitted(jmx) - admitted,
                                load.producers(),
                                counted - throttled);
                    }
                    if (now - start > LIMIT.toNanos()) {
                        throw new AssertionError(
                                program + ", " + mode + " has not ended after " + LIMIT.toMinutes() + " minutes");
                    }
                }
                result = running.result();
            }
            Map<String, Long> refused = errors(jmx);
            before.forEach((name, count) -> refused.merge(name, -count, Long::sum));
            refused.values().removeIf(count -> count == 0);
            return read(
                    Log.read(broker, topic, 1),
                    new ClientRun(
                            program,
                            mode,
                            load,
                            result,
                            refused,
                            admitted(jmx) - admitted,
                            (last - first) / 1e9,
                            List.of(),
                            List.of(),
                            List.of(),
                            List.of(),
                            0));
        }
    }

    /** Compares what the program reported with what is in the log. */
    private static ClientRun read(List<String> log, ClientRun run) {
        Set<String> found = new HashSet<>();
        List<String> twice = new ArrayList<>();
        List<String> unknown = new ArrayList<>();
        Map<Integer, Integer> newest = new HashMap<>();
        Set<Integer> disordered = new HashSet<>();
        for (String value : log) {
            String[] parts = value.split(":");
            int producer = Integer.parseInt(parts[0]);
            int message = Integer.parseInt(parts[1]);
            if (!found.add(value)) {
                twice.add(value);
            }
            if (producer >= run.load.producers() || message >= run.load.messages()) {
                unknown.add(value);
            }
            Integer before = newest.put(producer, message);
            if (before != null && before > message) {
                disordered.add(producer);
            }
        }
        List<String> lost = new ArrayList<>();
        for (int producer = 0; producer < run.load.producers(); producer++) {
            if (endedEarly(run.result, producer)) {
                continue;
            }
            for (int message = 0; message < run.load.messages(); message++) {
                String value = producer + ":" + message;
                if (!found.contains(value) && !run.result.failed().containsKey(value)) {
                    lost.add(value);
                }
            }
        }
        return new ClientRun(
                run.program,
                run.mode,
                run.load,
                run.result,
                run.errors,
                run.admitted,
                run.overQuotaS,
                lost,
                twice,
                disordered.stream().sorted().toList(),
                unknown,
                log.size());
    }

    /** Must hold for every run, even if the library gave up on messages and said so. */
    public void assertHonest() {
        assertEquals(List.of(), lost, "acknowledged, but not in the log");
        assertEquals(List.of(), twice, "in the log more than once");
        assertEquals(List.of(), disordered, "producers whose messages are out of order");
        assertEquals(List.of(), unknown, "in the log, but never sent, or aborted");
    }

    /** Every message was acknowledged, and is in the log once and in order. */
    public void assertAllInLog() {
        assertEquals(Map.of(), failures());
        assertEquals(load.all(), result.acknowledged());
        assertHonest();
        assertEquals(load.all(), inLog);
    }

    /** The same, and each producer was charged once. */
    public void assertDelivered() {
        assertAllInLog();
        assertEquals(load.producers(), admitted, "producer IDs charged");
    }

    /** Whether the producer itself failed, so that it did not send all its messages. */
    private static boolean endedEarly(ClientProgram.Result result, int producer) {
        return result.failed().keySet().stream().anyMatch(key -> key.matches(producer + ":\\D+"));
    }

    /** A summary in one line. */
    public String line() {
        return String.format(
                Locale.ROOT,
                "  %s, %s: %,d of %,d acknowledged, %,d in the log, errors %s, retried %s, over the quota for"
                        + " %.0f s, %.0f s in all, failed %s",
                program,
                mode,
                result.acknowledged(),
                load.all(),
                inLog,
                errors,
                result.retried() == null ? "-" : result.retried(),
                overQuotaS,
                result.seconds(),
                failures());
    }

    /** The errors with which the agent refuses a producer ID. */
    public Map<String, Long> refused() {
        Map<String, Long> refused = new TreeMap<>(errors);
        refused.keySet()
                .retainAll(Set.of(
                        Errors.THROTTLING_QUOTA_EXCEEDED.name(),
                        Errors.REQUEST_TIMED_OUT.name(),
                        Errors.CONCURRENT_TRANSACTIONS.name()));
        return refused;
    }

    /** How many messages failed, by the library's name for the error. */
    public Map<String, Integer> failures() {
        Map<String, Integer> byError = new TreeMap<>();
        result.failed().values().forEach(error -> byError.merge(error, 1, Integer::sum));
        return byError;
    }

    private static long admitted(Jmx jmx) throws IOException, JMException {
        return count(jmx, "Admitted") + count(jmx, "UnchargedTransactionalIds");
    }

    private static long count(Jmx jmx, String attribute) throws IOException, JMException {
        return ((Number) jmx.attribute(Guarded.TOTALS, attribute)).longValue();
    }

    private static Map<String, Long> errors(Jmx jmx) throws IOException, JMException {
        Map<String, Long> errors = new TreeMap<>();
        for (Errors error : WATCHED) {
            addAnswers(jmx, "Produce", error, errors);
        }
        // Kafka itself also answers this until it has written the markers of the last transaction.
        addAnswers(jmx, "AddPartitionsToTxn", Errors.CONCURRENT_TRANSACTIONS, errors);
        return errors;
    }

    private static void addAnswers(Jmx jmx, String request, Errors error, Map<String, Long> errors)
            throws IOException, JMException {
        String bean = "kafka.network:type=RequestMetrics,name=ErrorsPerSec,request=" + request + ",error=" + error;
        if (jmx.has(bean)) {
            errors.put(error.name(), ((Number) jmx.attribute(bean, "Count")).longValue());
        }
    }

    public static void tell(String format, Object... arguments) {
        System.out.printf(Locale.ROOT, format + "%n", arguments);
        System.out.flush();
    }
}
