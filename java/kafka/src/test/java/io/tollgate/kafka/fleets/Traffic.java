package io.tollgate.kafka.fleets;

import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.fleets.App.Deployment;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Draws the producers of a fleet's applications. */
final class Traffic {
    /** A producer writes from its start until its end, with a pause between two requests. */
    record Producer(
            long id,
            App app,
            boolean isLeaked,
            String user,
            Client client,
            String topic,
            long startMs,
            long endMs,
            long pauseMs) {}

    /** One process of an application. */
    private final class Instance {
        private final App app;
        private final String host;
        private final String user;
        private final InetAddress address;
        private int count;

        Instance(App app, int ordinal, long revision) {
            this.app = app;
            this.host = app.style().drawHost(ordinal, revision, random);
            this.user = app.user() == null ? "session-" + ++lastNumber : app.user();
            this.address = addressOf(app.isBehindNat() ? random.nextInt(3) : 256 + ++lastNumber);
        }

        void start(boolean isLeaked, long startMs, long endMs, long pauseMs) {
            IdStyle style = app.style();
            String id = style.drawId(app.name(), host, ++count, random);
            Client client = new Client(address, "CLIENT", id, style.library, "1.0");
            String topic = app.topics().get(random.nextInt(app.topics().size()));
            producers.add(new Producer(producers.size(), app, isLeaked, user, client, topic, startMs, endMs, pauseMs));
        }
    }

    private final Random random;
    private final List<Producer> producers = new ArrayList<>();
    private int lastNumber;

    private Traffic(Random random) {
        this.random = random;
    }

    static List<Producer> of(List<App> fleet, Random random) {
        Traffic traffic = new Traffic(random);
        for (App app : fleet) {
            for (int i = 0; i < app.deployments().size(); i++) {
                traffic.deploy(app, i);
            }
        }
        return traffic.producers;
    }

    private void deploy(App app, int number) {
        Deployment deployment = app.deployments().get(number);
        Deployment next = number + 1 < app.deployments().size()
                ? app.deployments().get(number + 1)
                : new Deployment(App.LENGTH_MS, 0);
        long revision = random.nextLong();
        List<Instance> instances = new ArrayList<>();
        for (int ordinal = 0; ordinal < app.instances(); ordinal++) {
            Instance instance = new Instance(app, ordinal, revision);
            instances.add(instance);
            long startMs = deployment.startMs() + deployment.lengthMs() * ordinal / app.instances();
            long endMs = next.startMs() + next.lengthMs() * ordinal / app.instances();
            for (int i = 0; i < app.producersEach(); i++) {
                instance.start(false, startMs, endMs, app.writesEveryMs());
            }
        }
        App.Leak leak = app.leak();
        if (leak == null) {
            return;
        }
        long endMs = Math.min(leak.endMs(), next.startMs());
        double nowMs = Math.max(leak.startMs(), deployment.startMs());
        for (int job = app.instances(); nowMs < endMs; job++) {
            Instance instance = leak.isOfJobs()
                    ? new Instance(app, job, revision)
                    : instances.get(random.nextInt(instances.size()));
            instance.start(true, (long) nowMs, (long) nowMs + leak.lifeMs(), Math.max(1, leak.lifeMs() / 2));
            nowMs += random.nextExponential() * App.MINUTE / leak.perMinute();
        }
    }

    private static InetAddress addressOf(int number) {
        try {
            return InetAddress.getByAddress(
                    ByteBuffer.allocate(4).putInt(10 << 24 | number).array());
        } catch (UnknownHostException e) {
            throw new AssertionError(e);
        }
    }
}
