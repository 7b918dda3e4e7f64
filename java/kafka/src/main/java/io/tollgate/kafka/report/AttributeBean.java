package io.tollgate.kafka.report;

import io.tollgate.kafka.log.AgentLog;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import javax.management.Attribute;
import javax.management.AttributeList;
import javax.management.AttributeNotFoundException;
import javax.management.DynamicMBean;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanInfo;
import javax.management.MBeanOperationInfo;

/**
 * An MBean with read-only attributes. The attributes of one call all come from the same snapshot.
 * There may be a bean per user, so beans of the same kind share their description.
 *
 * @param <T> a snapshot
 */
final class AttributeBean<T> implements DynamicMBean {
    /** An attribute, and how to read it from a snapshot. */
    record Metric<T>(String name, Function<T, Object> read) {
        /** The same attribute, read from a snapshot of which the other one is a part. */
        <S> Metric<S> in(Function<S, T> part) {
            return new Metric<>(name, part.andThen(read));
        }
    }

    /** The attributes that beans have in common. */
    static final class Kind<T> {
        private static final Properties EXPLANATIONS = explanations();

        private final Map<String, Metric<T>> metrics;
        private final MBeanInfo info;

        /** @param example any snapshot, for the types of its values */
        Kind(List<Metric<T>> metrics, T example) {
            this.metrics = metrics.stream().collect(Collectors.toMap(Metric::name, metric -> metric));
            MBeanAttributeInfo[] infos = metrics.stream()
                    .map(metric -> new MBeanAttributeInfo(
                            metric.name(),
                            typeOf(metric.read().apply(example)),
                            EXPLANATIONS.getProperty(metric.name() + ".help"),
                            true,
                            false,
                            false))
                    .toArray(MBeanAttributeInfo[]::new);
            this.info = new MBeanInfo(
                    AttributeBean.class.getName(),
                    "Producer IDs, counted by Tollgate",
                    infos,
                    null,
                    new MBeanOperationInfo[0],
                    null);
        }

        private static Properties explanations() {
            Properties all = new Properties();
            try (InputStream file = Kind.class.getResourceAsStream("/io/tollgate/kafka/attributes.properties")) {
                all.load(new InputStreamReader(file, StandardCharsets.UTF_8));
            } catch (IOException | RuntimeException e) {
                AgentLog.error("Tollgate's JMX attributes have no descriptions. Please report this error", e);
            }
            return all;
        }

        private static String typeOf(Object value) {
            return value instanceof Long ? "long" : value instanceof Double ? "double" : String.class.getName();
        }
    }

    private final Kind<T> kind;
    private final Supplier<T> snapshots;

    AttributeBean(Kind<T> kind, Supplier<T> snapshots) {
        this.kind = kind;
        this.snapshots = snapshots;
    }

    @Override
    public Object getAttribute(String attribute) throws AttributeNotFoundException {
        Metric<T> metric = kind.metrics.get(attribute);
        if (metric == null) {
            throw new AttributeNotFoundException(attribute);
        }
        return metric.read().apply(snapshots.get());
    }

    @Override
    public AttributeList getAttributes(String[] names) {
        AttributeList list = new AttributeList();
        T snapshot = snapshots.get();
        for (String name : names) {
            Metric<T> metric = kind.metrics.get(name);
            if (metric != null) {
                list.add(new Attribute(name, metric.read().apply(snapshot)));
            }
        }
        return list;
    }

    @Override
    public void setAttribute(Attribute attribute) throws AttributeNotFoundException {
        throw new AttributeNotFoundException(attribute.getName() + " can't be set");
    }

    @Override
    public AttributeList setAttributes(AttributeList list) {
        return new AttributeList();
    }

    @Override
    public Object invoke(String action, Object[] parameters, String[] signature) {
        throw new UnsupportedOperationException(action);
    }

    @Override
    public MBeanInfo getMBeanInfo() {
        return kind.info;
    }
}
