package io.tollgate.kafka.status;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.management.Attribute;
import javax.management.JMException;
import javax.management.MBeanServerConnection;
import javax.management.ObjectName;
import javax.management.Query;
import javax.management.QueryExp;

/**
 * The attributes of one broker's MBean.
 *
 * @param usersAtQuota users who have been throttled, and have no token now
 */
record Reading(Map<String, Object> attributes, int usersAtQuota) {
    static final Reading NONE = new Reading(Map.of(), 0);

    private static final String[] NAMES = {
        "Version",
        "Commit",
        "Mode",
        "PartsOffNames",
        "Faults",
        "HeapLimitPercent",
        "DiskLimitPercent",
        "DiskNextStepSeconds",
        "HeapStep",
        "HeapStepTaken",
        "RefusedForQuota",
        "HeapNextStepSeconds",
        "HeapBudgetBytes",
        "HeapUsedBytes",
        "PackedEntries",
        "StoredEntries",
        "StoreBlocked",
        "PackedTransactionalIds",
        "RemovalIdleSeconds",
        "RemovalHeapBytes",
        "HeapTopKind",
        "HeapTopTopic",
        "HeapTopClient",
        "HeapFix"
    };

    /** Without these attributes, a broker in trouble would look healthy. */
    private static final List<String> NEEDED = List.of("HeapLimitPercent", "HeapStepTaken");

    static Reading of(MBeanServerConnection server, ObjectName broker) throws IOException, JMException, Unreachable {
        Map<String, Object> attributes = new HashMap<>();
        for (Attribute attribute : server.getAttributes(broker, NAMES).asList()) {
            attributes.put(attribute.getName(), attribute.getValue());
        }
        if (!attributes.keySet().containsAll(NEEDED)) {
            throw new Unreachable("its agent has other attributes", "Run this command with the broker's own jar.");
        }
        QueryExp isAtQuota = Query.and(
                Query.lt(Query.attr("Tokens"), Query.value(1.0)), Query.gt(Query.attr("Throttled"), Query.value(0)));
        ObjectName users = new ObjectName(broker + ",user=*");
        return new Reading(attributes, server.queryNames(users, isAtQuota).size());
    }

    /** @return null if it is missing or empty */
    String text(String name) {
        return attributes.get(name) instanceof String text && !text.isEmpty() ? text : null;
    }

    /** @return null if it is missing, or -1 for "none" */
    Long number(String name) {
        return attributes.get(name) instanceof Long number && number >= 0 ? number : null;
    }

    /** @return 0 if it is missing */
    long count(String name) {
        Long number = number(name);
        return number == null ? 0 : number;
    }

    boolean isBudgetOn() {
        return count("HeapBudgetBytes") > 0 && !"off".equals(text("Mode"));
    }

    /** @return the gauge; null without a budget, where its 0 would look like good news */
    Long limitPercent() {
        return isBudgetOn() ? number("HeapLimitPercent") : null;
    }

    /** Returns what the gauge measures: "heap" or "disk". Null if the gauge is missing or 0. */
    String limitOf() {
        Long percent = limitPercent();
        if (percent == null || percent == 0) {
            return null;
        }
        return count("DiskLimitPercent") >= percent ? "disk" : "heap";
    }

    /**
     * Returns {@code RemovalIdleSeconds}: -1 if a removal would forget nobody, or null if unknown.
     */
    Long removalIdleSeconds() {
        return attributes.get("RemovalIdleSeconds") instanceof Long seconds ? seconds : null;
    }

    /** @return null if the agent does not say */
    List<String> partsOff() {
        String names = text("PartsOffNames");
        if (names == null) {
            return null;
        }
        return names.equals("none") ? List.of() : List.of(names.split(", *"));
    }
}
