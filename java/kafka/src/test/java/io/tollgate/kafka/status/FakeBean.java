package io.tollgate.kafka.status;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import javax.management.Attribute;
import javax.management.AttributeList;
import javax.management.DynamicMBean;
import javax.management.MBeanInfo;

/** An MBean with any attributes. HeapAlertsIT checks that a real agent has the same. */
record FakeBean(Function<String, Object> values) implements DynamicMBean {
    static final String NAME = "kafka.server:type=ProducerIds";

    /**
     * @param changes to a healthy broker, such as {@code HeapStep=2 Mode=pack}; no value removes
     * one
     */
    static Map<String, Object> attributes(String changes) {
        Map<String, Object> attributes = new HashMap<>(Map.of("HeapFix", "Reuse the producer"));
        String healthy = "Version=1.2.3 Mode=enforce PartsOffNames=none HeapLimitPercent=4 HeapStep=0"
                + " HeapNextStepSeconds=-1 HeapBudgetBytes=1000 HeapUsedBytes=100 HeapTopTopic=orders"
                + " RefusedForQuota=1 ";
        for (String change : (healthy + changes).split(" ")) {
            String[] parts = change.split("=");
            if (parts.length == 1) {
                attributes.remove(parts[0]);
            } else {
                attributes.put(parts[0], parts[1].matches("-?\\d+") ? Long.valueOf(parts[1]) : parts[1]);
            }
        }
        // In mode enforce, the agent takes each step that is due.
        attributes.putIfAbsent(
                "HeapStepTaken", "enforce".equals(attributes.get("Mode")) ? attributes.get("HeapStep") : 0L);
        return attributes;
    }

    @Override
    public Object getAttribute(String name) {
        return values.apply(name);
    }

    @Override
    public AttributeList getAttributes(String[] names) {
        AttributeList list = new AttributeList();
        for (String name : names) {
            if (getAttribute(name) != null) {
                list.add(new Attribute(name, getAttribute(name)));
            }
        }
        return list;
    }

    @Override
    public void setAttribute(Attribute attribute) {
        throw new UnsupportedOperationException();
    }

    @Override
    public AttributeList setAttributes(AttributeList attributes) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Object invoke(String action, Object[] parameters, String[] signature) {
        throw new UnsupportedOperationException();
    }

    @Override
    public MBeanInfo getMBeanInfo() {
        return new MBeanInfo(getClass().getName(), "", null, null, null, null);
    }
}
