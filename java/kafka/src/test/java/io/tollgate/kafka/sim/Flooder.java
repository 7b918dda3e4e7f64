package io.tollgate.kafka.sim;

import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.keep.plan.Limits;
import io.tollgate.kafka.sim.FakeRequests.Sender;
import io.tollgate.kafka.sim.Scenario.Flood;
import io.tollgate.kafka.sim.Scenario.Habit;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.stream.IntStream;

/** The clients of one {@link Flood}. */
final class Flooder {
    /** Only the coordinator hears of these. */
    private static final List<FakeLog> ELSEWHERE =
            IntStream.range(0, 20).mapToObj(i -> new FakeLog("elsewhere", i)).toList();

    private record Producer(Sender sender, long id) {}

    final Flood flood;

    private final Scenario scenario;
    private final SimulatedBroker broker;
    private final Random random;
    /** The logs of each partition that it writes to. */
    private final List<List<FakeLog>> partitions;

    private final Queue<Producer> known = new ArrayDeque<>();
    private int redeployments;

    Flooder(Flood flood, Scenario scenario, SimulatedBroker broker, Random random, List<List<FakeLog>> partitions) {
        this.flood = flood;
        this.scenario = scenario;
        this.broker = broker;
        this.random = random;
        this.partitions = partitions;
    }

    String user(int number) {
        return flood.habit() + "-" + number;
    }

    /** Those of all users and of all deployments so far. */
    int addresses() {
        return flood.users() * flood.addresses() * (1 + redeployments);
    }

    boolean wasRedeployed() {
        return redeployments > 0;
    }

    /**
     * Sends what is due between two times, in windows. Refused clients rest until the next call.
     */
    void send(double from, double to) {
        if (from < flood.from() || from >= flood.to()) {
            return;
        }
        double inWindow = flood.budgets() * scenario.budgetBytes() / bytesOfProducer();
        long producers = (long) (to * inWindow) - (long) (from * inWindow);
        if (flood.habit() == Habit.WRITES_TO_UNGUARDED_LEADER) {
            FakeLog followed = partitions.get(0).get(0);
            broker.fetch((int) producers, () -> broker.append(followed, broker.newProducerId()));
            return;
        }
        int patience = flood.users() * flood.addresses();
        boolean isLate = from > (flood.from() + flood.to()) / 2;
        redeployments = (int) (flood.deployments() * (from - flood.from()) / (flood.to() - flood.from()));
        for (long n = 0; n < producers && patience > 0; n++) {
            int address = redeployments * flood.addresses() + random.nextInt(flood.addresses());
            Sender sender = Sender.of(user(random.nextInt(flood.users())), address);
            patience -= sendOne(sender, isLate) ? 0 : 1;
        }
    }

    /** @return whether the producer has passed */
    boolean sendOne(Sender sender, boolean isLate) {
        long id = broker.newProducerId();
        List<FakeLog> led = partitions.stream().map(logs -> logs.get(0)).toList();
        return switch (flood.habit()) {
            case WRITES -> broker.produce(sender, id, led);
            case SPREADS ->
                broker.produce(sender, id, led.subList(0, 1)) && broker.produce(sender, id, led.subList(1, led.size()));
            case COMMITS -> commit(sender, id, led);
            case LEAVES_OPEN -> broker.begin(sender, id, led);
            case OPENS_LATER -> isLate ? openAgain(led) : commit(sender, id, led.subList(0, 1));
            case LEAVES_VERIFICATIONS -> broker.verify(sender, id, led);
            case ADDS_PARTITIONS -> broker.addPartitions(sender, id, ELSEWHERE);
            case TAKES_TRANSACTIONAL_ID -> broker.init(sender, id);
            case NUMBERS_ITS_CLIENT_ID -> broker.produce(sender.withClientId("producer-" + id), id, led.subList(0, 1));
            case WRITES_TO_UNGUARDED_LEADER -> {
                broker.replicate(led.get(0), id);
                yield true;
            }
        };
    }

    private boolean commit(Sender sender, long id, List<FakeLog> led) {
        if (!broker.begin(sender, id, led)) {
            return false;
        }
        broker.commit(id, led);
        if (flood.habit() == Habit.OPENS_LATER) {
            known.add(new Producer(sender, id));
        }
        return true;
    }

    private boolean openAgain(List<FakeLog> led) {
        Producer producer = known.poll();
        return producer != null && broker.begin(producer.sender, producer.id, led);
    }

    /** If all goes through. */
    private double bytesOfProducer() {
        int entries = partitions.stream().mapToInt(List::size).sum();
        return switch (flood.habit()) {
            case WRITES, SPREADS, COMMITS, WRITES_TO_UNGUARDED_LEADER -> entries * scenario.entryBytes();
            case LEAVES_OPEN, OPENS_LATER -> entries * ObjectSizes.HERE.openTransaction();
            case LEAVES_VERIFICATIONS -> partitions.size() * Limits.VERIFICATION_BYTES;
            case ADDS_PARTITIONS -> ELSEWHERE.size() * ObjectSizes.HERE.partition();
            case TAKES_TRANSACTIONAL_ID -> SimulatedBroker.ENTRIES_FOR_ID * FakeLog.PACKED_BYTES;
            case NUMBERS_ITS_CLIENT_ID -> broker.machine.sensors.bytesEach;
        };
    }
}
