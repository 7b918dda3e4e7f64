package io.tollgate.kafka.status;

import io.tollgate.kafka.config.Account;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.management.Attribute;
import javax.management.JMException;
import javax.management.MBeanServerConnection;
import javax.management.ObjectName;
import javax.management.Query;
import javax.management.QueryExp;

/**
 * The attributes of one broker's MBeans.
 *
 * @param usersAtQuota users who have been throttled, and have no token now
 * @param clientsAtQuota the same for the quotas of client IDs
 */
record Reading(Map<String, Object> attributes, int usersAtQuota, int clientsAtQuota) {
    static final Reading NONE = new Reading(Map.of(), 0, 0);

    private static final String ANSWER = "Answer";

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
        "BeyondStockLimit",
        "RemovalIdleSeconds",
        "RemovalHeapBytes",
        "HeapTopKind",
        "HeapTopTopic",
        "HeapTopClient",
        "HeapFix",
        "StopAdvice"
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
        Set<ObjectName> atQuota = server.queryNames(users, isAtQuota);
        int clients = (int) atQuota.stream().filter(Reading::isOfClients).count();
        ObjectName removal = new ObjectName(broker.toString().replace("ProducerIds", "ProducerIdsRemoval"));
        if (server.isRegistered(removal)) {
            attributes.put(ANSWER, server.getAttribute(removal, ANSWER));
        }
        return new Reading(attributes, atQuota.size() - clients, clients);
    }

    private static boolean isOfClients(ObjectName bean) {
        return bean.getKeyProperty("user").replaceFirst("^\"", "").startsWith(Account.OF_CLIENTS);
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

    /** Returns the broker's answer to whether the agent can go, or null if it gives none. */
    String removalAnswer() {
        return text(ANSWER);
    }

    /** Returns that answer as true or false, or null if it is unknown. */
    Boolean canRemove() {
        String answer = removalAnswer();
        return answer == null || answer.startsWith("Unknown") ? null : Boolean.valueOf(answer.startsWith("Yes"));
    }

    /** Returns how to stop the leak that the broker names, or null if it names none. */
    String stopAdvice() {
        return lineOfStopAdvice(0);
    }

    String stopCommand() {
        return lineOfStopAdvice(1);
    }

    private String lineOfStopAdvice(int index) {
        String advice = text("StopAdvice");
        String[] lines = advice == null ? new String[0] : advice.split("\n");
        return index < lines.length ? lines[index] : null;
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
