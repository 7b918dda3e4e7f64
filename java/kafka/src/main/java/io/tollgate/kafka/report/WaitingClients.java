package io.tollgate.kafka.report;

import io.tollgate.kafka.broker.Client;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The clients of each user that were refused since its last line in the log. They are often others
 * than those that use the quota, and they are the applications that stand still. So they are named
 * however small their share is.
 *
 * <p>Bounded: {@value #MOST_BYTES} bytes, and {@value #GROUPS} groups of each user.
 */
final class WaitingClients {
    static final int MOST_BYTES = 2 << 20;
    private static final int GROUPS = 32;
    private static final int LISTED = 8;

    private final LongAdder dropped = new LongAdder();
    private final RecentUsers<GroupCounts> users = new RecentUsers<>(MOST_BYTES, dropped);

    void add(String user, Client client) {
        add(user, Member.of(client));
    }

    private synchronized void add(String user, Member member) {
        GroupCounts refusals = users.get(user);
        if (refusals == null) {
            refusals = new GroupCounts(GROUPS, dropped);
        }
        refusals.add(member, 1);
        users.put(user, refusals, refusals.bytes());
    }

    /**
     * Names the user's waiting clients, and begins anew.
     *
     * @param obvious a client that needs no name if nobody else waits; may be null
     */
    synchronized String take(String user, Member obvious) {
        GroupCounts refusals = users.remove(user);
        if (refusals == null || obvious != null && obvious.equals(refusals.only())) {
            return "";
        }
        List<String> names = refusals.heaviest().stream()
                .map(group -> group.value().name(group.value().addresses().list()))
                .toList();
        String more = names.size() > LISTED ? ", and others" : "";
        return names.stream().limit(LISTED).collect(Collectors.joining(", ", "", more));
    }

    synchronized void retain(Predicate<String> isThrottled) {
        users.removeIf((user, refusals) -> !isThrottled.test(user));
    }

    /** How often a user, a group or an address has lost its counter. */
    long dropped() {
        return dropped.sum();
    }
}
