package io.tollgate.demo;

import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Jmx;
import io.tollgate.it.broker.Outcome;
import io.tollgate.it.broker.Relay;
import io.tollgate.it.client.Flood;
import io.tollgate.it.client.RawProducer;
import io.tollgate.it.client.RogueProducers;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.management.JMException;

/** Runs the load on one broker and takes a reading every second. Not thread-safe. */
final class BrokerRun {
    private static final String ORDERS = "orders";
    static final String EVENTS = "events";
    private static final String INVOICES = "invoices";
    static final String WELL_BEHAVED = "well-behaved";
    private static final String ROGUE = "rogue";
    private static final Network NETWORK = Network.ofThisMachine();
    // The beginnings of the agent's log lines about the flood.
    static final String FLOOD = "Tollgate sees a flood";
    static final String PACKS = "Tollgate packs producers";
    static final String MOVES = "Tollgate moves producers to disk";
    /** Above every producer ID that the broker hands out in a run. */
    private static final long FIRST_RAW_PID = 1_000_000;

    private static final long SAMPLE_EVERY_MS = 1_000;
    /**
     * A broker whose heap is full has failed when it acknowledged nothing for this long. Single
     * pauses for garbage collection are shorter, also on a busy machine.
     */
    private static final double SILENCE_S = 10;

    private static final double FULL = 0.9;
    /** Several requests at a time fill the heap sooner, also when the broker hardly moves. */
    private static final int RAW_CLIENTS = 4;
    /** If they gave up sooner, their requests would pile up in a slow broker. */
    private static final int RAW_PATIENCE_MS = 10_000;
    /** How long to wait for acknowledgements after the last send; less if the broker has failed. */
    private static final Duration LAST_WAIT = Duration.ofSeconds(20);

    private static final Duration LAST_WAIT_FAILED = Duration.ofSeconds(3);

    private final String title;
    private final Scenario scenario;
    private final Goal goal;
    private final BrokerProcess broker;
    private final Progress progress;
    private final List<Sample> samples = new ArrayList<>();
    private final List<RunResult.Phase> phases = new ArrayList<>();
    private final JvmSamples jvm;
    private WellBehaved wellBehaved;
    private Restarts restarts;
    private FirstBatch firstBatch;
    private Supplier<String> rogue = () -> "not yet";
    private long started;
    private long nextSample;
    private long acknowledged;
    private double acknowledgedAt;
    /** When it acknowledged the last message before it failed; null if it has not failed. */
    private Double failedAt;

    private double rawSeconds;

    private BrokerRun(String title, Scenario scenario, Goal goal, BrokerProcess broker, Progress progress) {
        this.title = title;
        this.scenario = scenario;
        this.goal = goal;
        this.broker = broker;
        this.progress = progress;
        this.jvm = new JvmSamples(broker);
    }

    /**
     * Starts the broker, runs the load and ends the broker. The builder decides if its data stay.
     * A guarded broker is also restarted.
     */
    static RunResult run(
            String title, Scenario scenario, Goal goal, BrokerBuilder builder, boolean guarded, Progress progress)
            throws IOException, InterruptedException, JMException {
        progress.say(title + ": starting Kafka with " + scenario.heapMb() + " MB of heap"
                + (guarded ? ", the -javaagent line and no setting of Tollgate" : ""));
        try (Relay relay = new Relay(NETWORK::ofClient);
                BrokerProcess broker = relay.start(builder.heapMb(scenario.heapMb()))) {
            BrokerRun run = new BrokerRun(title, scenario, goal, broker, progress);
            try {
                RunResult result = run.load(guarded);
                if (result.endedAtS() == null && guarded) {
                    progress.say("  " + title + ": restarting the broker on the data of the flood");
                    result = result.with(BrokerRestart.of(
                            broker, List.of(ORDERS, INVOICES), run.firstBatch, scenario.roguePartitions()));
                }
                if (result.endedAtS() == null) {
                    // A regular shutdown, so that the broker writes its snapshots and checkpoints.
                    broker.stop();
                }
                return result;
            } finally {
                run.jvm.close();
            }
        }
    }

    private RunResult load(boolean guarded) throws IOException, InterruptedException, JMException {
        broker.createTopic(ORDERS, scenario.wellBehavedPartitions());
        broker.createTopic(EVENTS, scenario.roguePartitions());
        broker.createTopic(INVOICES, 1);
        double heapAtStart = heapAfterFullGc();
        RogueProducers.Totals producers;
        Flood.Totals raw;
        wellBehaved = new WellBehaved(
                broker, WELL_BEHAVED, ORDERS, scenario.wellBehavedProducers(), scenario.wellBehavedRate());
        restarts = new Restarts(broker, INVOICES, scenario.calmS(), scenario.restarts());
        started = System.nanoTime();
        nextSample = started;
        try {
            phase("warm-up", scenario.warmUpS());
            wellBehaved.endWarmUp();
            phase("calm", scenario.calmS() - scenario.warmUpS());
            firstBatch = new FirstBatch(broker);
            producers = producerPerMessage();
            raw = rawFlood(guarded && scenario.reachesDisk() ? Sample::stored : Sample::producerIds);
            phase("afterwards", scenario.afterS(), () -> false);
        } finally {
            Duration patience = failedAt == null ? LAST_WAIT : LAST_WAIT_FAILED;
            wellBehaved.close(patience);
            restarts.close(patience);
        }
        double heapAtEnd = heapAtEnd();
        sample("end", failedAt == null ? jvm.readLast() : null);
        boolean processRuns = broker.outcome() == Outcome.RUNNING;
        AfterFlood afterFlood = guarded && processRuns && failedAt == null
                ? AfterFlood.of(broker, firstBatch)
                : AfterFlood.unanswered(newest(Sample::refused, 0L));
        return new RunResult(
                processRuns && failedAt != null ? Outcome.OUT_OF_MEMORY : broker.outcome(),
                processRuns,
                newest(Sample::producerIds, 0L),
                heapAtEnd,
                heapAtStart,
                afterFlood,
                now(),
                failedAt,
                rawSeconds,
                wellBehaved.totals(),
                wellBehaved.lastError(),
                restarts.totals(),
                producers,
                raw,
                warning(),
                null,
                phases,
                samples);
    }

    private String warning() {
        String log = broker.log();
        return Stream.of(PACKS, FLOOD, MOVES)
                .flatMap(start ->
                        log.lines().filter(line -> line.contains(start)).limit(1))
                .collect(Collectors.joining("\n"));
    }

    private RogueProducers.Totals producerPerMessage() throws InterruptedException {
        RogueProducers producers = new RogueProducers(broker, ROGUE, EVENTS, scenario.producersRate());
        try (producers) {
            rogue = () -> describe(producers.totals());
            phase("a producer per message", scenario.producersS());
        }
        return producers.totals();
    }

    /** @param counted what the {@link Goal} counts */
    private Flood.Totals rawFlood(Function<Sample, Long> counted) throws InterruptedException {
        double from = now();
        List<Flood.Client> clients = IntStream.range(0, RAW_CLIENTS)
                .mapToObj(i -> new Flood.Client(
                        Pods.part(i, RAW_CLIENTS, NETWORK).stream()
                                .map(this::routeOf)
                                .toList(),
                        Flood.newProducer(EVENTS, 0, scenario.roguePartitions(), 1)))
                .toList();
        Flood flood =
                new Flood(clients, FIRST_RAW_PID, scenario.rawRate(), (long) (scenario.rawRate() * scenario.rawS()));
        try (flood) {
            rogue = () -> describe(flood.totals());
            BooleanSupplier isReached = () -> goal.isReached(newest(counted, 0L), now() - from >= scenario.rawS());
            phase("raw flood", scenario.longestRawS(), () -> failedAt != null || isReached.getAsBoolean());
            rawSeconds = (failedAt == null ? now() : failedAt) - from;
        }
        return flood.totals();
    }

    private Flood.Route routeOf(Pods.Pod pod) {
        return () -> {
            RawProducer connection = new RawProducer(broker, ROGUE, RAW_PATIENCE_MS, pod.address());
            connection.setClientId(pod.clientId());
            return connection;
        };
    }

    private void phase(String name, int seconds) throws InterruptedException {
        phase(name, seconds, () -> failedAt != null);
    }

    /** Takes readings for at most the length of a phase. */
    private void phase(String name, int seconds, BooleanSupplier isOver) throws InterruptedException {
        double from = now();
        while (now() < from + seconds && !isOver.getAsBoolean()) {
            if (System.nanoTime() >= nextSample) {
                // While the broker collects garbage, a reading may take long. Skip those that are
                // late.
                do {
                    nextSample += SAMPLE_EVERY_MS * 1_000_000;
                } while (nextSample <= System.nanoTime());
                Sample sample = sample(name, failedAt == null ? jvm.read() : null);
                lookForFailure(sample.acknowledged());
                progress.show(new Progress.Status(
                        title,
                        failedAt == null ? name : name + ", broker out of memory",
                        now() - from,
                        seconds,
                        scenario.heapMb(),
                        sample,
                        rogue.get(),
                        restarts.totals()));
            }
            Thread.sleep(50);
        }
        if (now() > from) {
            phases.add(new RunResult.Phase(name, round(from), round(now())));
        }
    }

    /** @param read null if the broker has not answered */
    private Sample sample(String phase, JvmSamples.Reading read) {
        Double heap = read == null || Double.isNaN(read.heapAfterGcMb()) ? null : read.heapAfterGcMb();
        double p99 = wellBehaved.windowP99Ms();
        WellBehaved.Totals totals = wellBehaved.totals();
        Sample sample = new Sample(
                round(now()),
                phase,
                read == null ? null : (Long) read.producerIds(),
                read == null ? null : (Long) read.packed(),
                read == null ? null : (Long) read.stored(),
                heap == null ? null : (Double) round(heap),
                read == null ? null : (Long) read.refused(),
                totals.sent(),
                totals.acknowledged(),
                totals.errors(),
                Double.isNaN(p99) ? null : (Double) round(p99));
        samples.add(sample);
        return sample;
    }

    /**
     * Kafka's start script lets a broker that is out of memory run on. It collects garbage all the
     * time, or its threads end one after the other.
     */
    private void lookForFailure(long acknowledgedNow) {
        if (acknowledgedNow > acknowledged) {
            acknowledged = acknowledgedNow;
            acknowledgedAt = now();
        }
        boolean silent = now() - acknowledgedAt >= SILENCE_S;
        if (failedAt == null && (broker.outcome() != Outcome.RUNNING || silent && isOutOfMemory())) {
            failedAt = round(acknowledgedAt);
        }
    }

    private boolean isOutOfMemory() {
        return newest(Sample::heapAfterGcMb, 0.0) >= FULL * scenario.heapMb()
                || (broker.log() + broker.output()).contains("java.lang.OutOfMemoryError");
    }

    private <T> T newest(Function<Sample, T> field, T otherwise) {
        for (int i = samples.size() - 1; i >= 0; i--) {
            T value = field.apply(samples.get(i));
            if (value != null) {
                return value;
            }
        }
        return otherwise;
    }

    private double heapAtEnd() {
        if (failedAt == null) {
            try {
                return heapAfterFullGc();
            } catch (IOException | JMException e) {
                // Its heap is so full that it does not answer in time.
            }
        }
        return newest(Sample::heapAfterGcMb, Double.NaN);
    }

    private double heapAfterFullGc() throws IOException, JMException {
        try (Jmx jmx = broker.openJmx()) {
            jmx.collectGarbage();
            return round(jmx.heapAfterGcMb());
        }
    }

    /** @return seconds since the load began */
    private double now() {
        return (System.nanoTime() - started) / 1e9;
    }

    private static double round(double value) {
        return Math.round(value * 100) / 100.0;
    }

    private static String describe(RogueProducers.Totals totals) {
        return String.format(
                Locale.ROOT,
                "%,d producers made, %,d delivered, %,d gave up",
                totals.made(),
                totals.delivered(),
                totals.gaveUp());
    }

    private static String describe(Flood.Totals totals) {
        return String.format(
                Locale.ROOT,
                "%,d requests sent, %,d accepted, %,d refused, %,d connections",
                totals.sent(),
                totals.accepted(),
                totals.refused(),
                totals.connections());
    }
}
