package io.tollgate.kafka.report;

import io.tollgate.TollgateStats;
import io.tollgate.TollgateTotals;
import io.tollgate.kafka.log.Faults;
import io.tollgate.kafka.report.AttributeBean.Metric;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.management.InstanceAlreadyExistsException;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;

/**
 * The agent's MBeans, named in the way of Kafka's own: {@code kafka.server:type=ProducerIds} has
 * the sums, and {@code kafka.server:type=ProducerIds,user=...} is there for each user that the
 * engine holds. Each leak has one with {@code leak=NUMBER}.
 * They read the engine when they are read, and compute nothing otherwise.
 *
 * <p>{@value #REMOVAL} says whether the agent can be removed. It is a bean of its own, so that no
 * scrape of the others makes the broker read its logs.
 *
 * <p>If another broker in this JVM has these names, they get a number, from 2 on: {@code
 * kafka.server:type=ProducerIds,instance=2,user=...}. Not the node ID, because two clusters can use
 * the same.
 *
 * <p>A failure to register or remove a bean only counts as a {@link Faults fault}.
 */
public final class Beans implements AutoCloseable {
    private static final String TOTALS = "kafka.server:type=ProducerIds";
    private static final String REMOVAL = "kafka.server:type=ProducerIdsRemoval";
    private static final AttributeBean.Kind<String> ANSWER =
            new AttributeBean.Kind<>(List.of(new Metric<>("Answer", answer -> answer)), "");
    private static final AttributeBean.Kind<String> LEAK =
            new AttributeBean.Kind<>(List.of(new Metric<>("Source", source -> source)), "");
    private static final TollgateStats ZERO =
            new TollgateStats(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, Double.NaN, Double.NaN);
    /** Kafka puts other user names into quotes. */
    private static final Pattern PLAIN = Pattern.compile("[\\w-%\\. \t]*");

    private static final List<Metric<TollgateStats>> STATS = List.of(
            new Metric<>("Known", TollgateStats::known),
            new Metric<>("Admitted", TollgateStats::admitted),
            new Metric<>("Throttled", TollgateStats::throttled),
            new Metric<>("ReRecorded", TollgateStats::reRecorded),
            new Metric<>("LivePids", TollgateStats::livePids),
            new Metric<>("Rate", TollgateStats::ratePerHour),
            new Metric<>("Tokens", TollgateStats::tokens),
            new Metric<>("Layers", TollgateStats::layers),
            new Metric<>("Bytes", TollgateStats::bytes),
            new Metric<>("GhostHits", TollgateStats::ghostHits),
            new Metric<>("QuotaPerHour", TollgateStats::quotaPerHour),
            new Metric<>("Fill", TollgateStats::fill),
            new Metric<>("FalsePositiveRate", TollgateStats::falsePositiveRate));

    private record UserSnapshot(TollgateStats stats, long delayed, String clients) {}

    private static final AttributeBean.Kind<UserSnapshot> USER = new AttributeBean.Kind<>(
            with(
                    STATS,
                    UserSnapshot::stats,
                    List.of(
                            new Metric<>("Delayed", UserSnapshot::delayed),
                            new Metric<>("Clients", UserSnapshot::clients))),
            new UserSnapshot(ZERO, 0, ""));

    /** The metrics of a part of a snapshot, and further ones. */
    private static <T, P> List<Metric<T>> with(List<Metric<P>> ofPart, Function<T, P> part, List<Metric<T>> more) {
        return Stream.concat(ofPart.stream().map(metric -> metric.in(part)), more.stream())
                .toList();
    }

    private final MBeanServer server = ManagementFactory.getPlatformMBeanServer();
    private final Set<ObjectName> registered = ConcurrentHashMap.newKeySet();
    private final List<Metric<TollgateTotals>> ofAgent = new ArrayList<>();
    private final Faults faults;
    /** The names of the users' beans begin with it. */
    private String totalsName = TOTALS;
    /** Null if this broker gives no answer. */
    private Supplier<String> removalAnswer;

    Beans(Faults faults) {
        this.faults = faults;
    }

    /**
     * Adds the bean of a user.
     *
     * @param delayed gives the number of requests that waited and then passed
     * @param clients gives the text of {@link TopClients}
     */
    public void add(String user, Supplier<TollgateStats> stats, LongSupplier delayed, Supplier<String> clients) {
        String name = nameOf(user);
        Supplier<UserSnapshot> snapshot = () -> new UserSnapshot(stats.get(), delayed.getAsLong(), clients.get());
        if (!register(name, new AttributeBean<>(USER, snapshot))) {
            faults.add(new IllegalStateException(name + " is there already"));
        }
    }

    /** Adds the bean of a leak, which shows its user, client ID and topic. */
    void addLeak(long number, String source) {
        register(totalsName + ",leak=" + number, new AttributeBean<>(LEAK, () -> source));
    }

    void removeLeak(long number) {
        unregister(totalsName + ",leak=" + number);
    }

    public void remove(String user) {
        unregister(nameOf(user));
    }

    /**
     * Adds an attribute to the bean of the sums. Call it before {@link #addTotals}.
     *
     * @param name has an entry in attributes.properties
     * @param value gives a Long, a Double or a String
     */
    public void attribute(String name, Supplier<?> value) {
        ofAgent.add(new Metric<>(name, all -> value.get()));
    }

    /** Sets what the bean {@value #REMOVAL} answers. Call it before {@link #addTotals}. */
    public void removalAnswer(Supplier<String> answer) {
        removalAnswer = answer;
    }

    public void addTotals(Supplier<TollgateTotals> totals) {
        List<Metric<TollgateTotals>> ofEngine = with(
                STATS,
                TollgateTotals::stats,
                List.of(
                        new Metric<>("Principals", TollgateTotals::principals),
                        new Metric<>("OverflowPrincipals", TollgateTotals::overflowInterns),
                        new Metric<>("EvictedLayers", TollgateTotals::evictedLayers),
                        new Metric<>("MemoryBytes", TollgateTotals::memoryBytes)));
        List<Metric<TollgateTotals>> metrics =
                Stream.concat(ofEngine.stream(), ofAgent.stream()).toList();
        addTotals(metrics, totals);
    }

    /** The same without the engine's attributes. */
    public void addOwnTotals() {
        addTotals(ofAgent, () -> null);
    }

    private void addTotals(List<Metric<TollgateTotals>> metrics, Supplier<TollgateTotals> totals) {
        AttributeBean<?> bean = new AttributeBean<>(new AttributeBean.Kind<>(metrics, totals.get()), totals);
        for (int instance = 2; !register(totalsName, bean); instance++) {
            totalsName = TOTALS + ",instance=" + instance;
        }
        if (removalAnswer != null) {
            register(totalsName.replace(TOTALS, REMOVAL), new AttributeBean<>(ANSWER, removalAnswer));
        }
    }

    @Override
    public void close() {
        registered.forEach(name -> unregister(name.getCanonicalName()));
    }

    public String totalsName() {
        return totalsName;
    }

    private String nameOf(String user) {
        return totalsName + ",user=" + (PLAIN.matcher(user).matches() ? user : ObjectName.quote(user));
    }

    /** @return false if another bean has the name */
    private boolean register(String name, AttributeBean<?> bean) {
        try {
            ObjectName objectName = new ObjectName(name);
            server.registerMBean(bean, objectName);
            registered.add(objectName);
        } catch (InstanceAlreadyExistsException e) {
            return false;
        } catch (JMException | RuntimeException e) {
            faults.add(e);
        }
        return true;
    }

    private void unregister(String name) {
        try {
            ObjectName objectName = new ObjectName(name);
            if (registered.remove(objectName)) {
                server.unregisterMBean(objectName);
            }
        } catch (JMException | RuntimeException e) {
            faults.add(e);
        }
    }
}
