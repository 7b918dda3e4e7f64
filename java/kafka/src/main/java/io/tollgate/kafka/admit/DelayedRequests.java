package io.tollgate.kafka.admit;

import io.tollgate.kafka.admit.HeldConnections.Hold;
import io.tollgate.kafka.admit.ProducerIdQuota.Sender;
import io.tollgate.kafka.broker.BrokerAdapter;
import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.CurrentMode;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.log.Faults;
import io.tollgate.kafka.report.Context;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.ObjIntConsumer;

/**
 * Produce requests that are over the quota by less than {@code producer.id.quota.max.delay.ms}.
 * Each waits here for a token, without a thread.
 *
 * <p>The way of a request:
 * <ol>
 *   <li>{@link #add}: {@link ProduceGuard} puts it into the queue of its user and client address.
 *   <li>{@link #releaseDue}: this class's own thread charges the quota as soon as there is a token,
 *       and resubmits the request to the broker. If the longest delay ends without a token, it
 *       refuses the request.
 *   <li>{@link #remove}: a request handler thread meets the request again, and the guard lets it
 *       pass.
 * </ol>
 *
 * <p>Guarantees:
 * <ul>
 *   <li>Tokens go to the requests of one user and address in the order in which they came. A new
 *       request only waits if a token is expected for it within the longest delay, after those that
 *       wait already.
 *   <li>Each request leaves once, passed or refused. If something fails here, it passes.
 *   <li>There are never more requests or bytes than the settings allow. A user whose clients have
 *       many addresses gets a tenth of the requests, or as many as get a token within the longest
 *       delay.
 *   <li>Each request counts among the {@link HeldConnections}.
 * </ul>
 *
 * <p>A client cannot overtake its own request: Kafka reads nothing more from a connection until the
 * current request is answered.
 */
final class DelayedRequests implements AutoCloseable {
    private record Delayed(Object request, String user, Client client, long producerId, int bytes, Hold hold) {
        long deadlineMs() {
            return hold.endMs();
        }
    }

    /** @param throttleMs 0: the request passes; otherwise it is refused */
    private record Released(Delayed delayed, int throttleMs) {}

    private static final class Queue {
        private final Sender sender;
        private final ArrayDeque<Delayed> requests = new ArrayDeque<>();
        /**
         * When a token is expected for the first request. Fixed while the queue is in
         * {@code byDue}.
         */
        private long dueMs;

        Queue(Sender sender, long dueMs) {
            this.sender = sender;
            this.dueMs = dueMs;
        }
    }

    private final LongSupplier clock;
    private final BrokerAdapter broker;
    private final ProducerIdQuota quota;
    private final Users users;
    private final HeldConnections held;
    private final ObjIntConsumer<Object> refuse;
    private final Faults faults;
    private final CurrentMode mode;
    private final int maxDelayMs;
    private final int maxRequests;
    private final long maxBytes;

    /** Resubmitted requests that no request handler thread has taken yet. */
    private final Set<Object> resubmitted = ConcurrentHashMap.newKeySet();

    // Guarded by this:
    private final Map<Sender, Queue> queues = new HashMap<>();
    private final PriorityQueue<Queue> byDue = new PriorityQueue<>(Comparator.comparingLong(queue -> queue.dueMs));
    private int requests;
    private long bytes;
    private long passed;
    private long rejected;
    private boolean closed;

    /** @param refuse answers a request, given the throttle time in milliseconds */
    DelayedRequests(
            Context context,
            BrokerAdapter broker,
            ProducerIdQuota quota,
            Users users,
            HeldConnections held,
            ObjIntConsumer<Object> refuse) {
        this.clock = context.clock();
        this.broker = broker;
        this.quota = quota;
        this.users = users;
        this.held = held;
        this.refuse = refuse;
        this.faults = context.faults();
        this.mode = context.mode();
        this.maxDelayMs = (int) context.settings().whole(Setting.MAX_DELAY);
        this.maxRequests = (int) context.settings().whole(Setting.MAX_DELAYED);
        this.maxBytes = context.settings().whole(Setting.MAX_DELAYED_BYTES);
        context.beans().attribute("Delayed", this::passed);
        context.beans().attribute("DelayedNow", this::requests);
        context.beans().attribute("DelayedBytesNow", this::bytes);
        context.beans().attribute("RefusedDelays", this::rejected);
    }

    /** Starts the thread that releases requests, unless the settings allow no delay. */
    void start() {
        if (maxDelayMs > 0) {
            Thread thread = new Thread(this::run, "tollgate-delayed-requests");
            thread.setDaemon(true);
            thread.start();
        }
    }

    /**
     * Lets a request wait for its token. If this throws, the request is still the caller's.
     *
     * @param producerId the only one for which the request has to be charged
     * @return false if the request must not or need not wait; the caller charges the quota then
     */
    boolean add(Object request, String user, Client client, long producerId, long nowMs) {
        if (maxDelayMs == 0 || !mode.allows(Capability.THROTTLE) || !broker.canResubmit(request)) {
            return false;
        }
        return enqueue(request, user, client, producerId, nowMs);
    }

    private synchronized boolean enqueue(Object request, String user, Client client, long producerId, long nowMs) {
        if (closed) {
            return false;
        }
        Sender sender = quota.sender(user, client, nowMs);
        Queue queue = queues.get(sender);
        int waitMs = quota.timeToTokenMs(user, client, queue == null ? 0 : queue.requests.size(), nowMs);
        if (waitMs == 0 || waitMs > maxDelayMs) {
            return false;
        }
        int size = broker.sizeInBytes(request);
        boolean fits = requests < maxRequests && bytes + size <= maxBytes && !crowdsOutOthers(user, client, nowMs);
        Hold hold = fits ? held.hold(user, client, nowMs + maxDelayMs, nowMs) : null;
        if (hold == null) {
            rejected++;
            return false;
        }
        if (queue == null) {
            queue = new Queue(sender, nowMs + waitMs);
            byDue.add(queue);
            queues.put(sender, queue);
            notifyAll();
        }
        // Last, because after a failure the request must not be in here. An empty queue does no
        // harm.
        queue.requests.add(new Delayed(request, user, client, producerId, size, hold));
        requests++;
        bytes += size;
        return true;
    }

    /** Whether the user has a tenth of the room, and more requests than get a token in time. */
    private boolean crowdsOutOthers(String user, Client client, long nowMs) {
        if (requests < maxRequests / 10) {
            return false;
        }
        int ofUser = queues.values().stream()
                .filter(queue -> queue.sender.user().equals(user))
                .mapToInt(queue -> queue.requests.size())
                .sum();
        return ofUser >= maxRequests / 10 && quota.timeToTokenMs(user, client, ofUser, nowMs) > maxDelayMs;
    }

    /** @return true if the request waited here and was charged: it passes now */
    boolean remove(Object request) {
        return !resubmitted.isEmpty() && resubmitted.remove(request);
    }

    void run() {
        while (true) {
            try {
                if (!awaitDue()) {
                    return;
                }
                releaseDue(clock.getAsLong());
            } catch (Throwable e) {
                faults.add(e);
            }
        }
    }

    /** Blocks until a request is due. @return false if this is closed and empty */
    private synchronized boolean awaitDue() throws InterruptedException {
        while (!closed) {
            if (byDue.isEmpty()) {
                wait();
            } else {
                long waitMs = byDue.peek().dueMs - clock.getAsLong();
                if (waitMs <= 0) {
                    return true;
                }
                wait(waitMs);
            }
        }
        return !byDue.isEmpty();
    }

    /** Releases each request that has a token, or has waited for the longest delay. */
    void releaseDue(long nowMs) {
        for (Released next = poll(nowMs); next != null; next = poll(nowMs)) {
            release(next);
        }
    }

    private synchronized Released poll(long nowMs) {
        while (!byDue.isEmpty() && (closed || byDue.peek().dueMs <= nowMs)) {
            Queue queue = byDue.peek();
            Delayed first = queue.requests.peek();
            int throttleMs = first == null || closed ? 0 : charge(first, nowMs);
            boolean keepsWaiting = throttleMs > 0 && nowMs < first.deadlineMs();
            Released released = first == null || keepsWaiting ? null : new Released(first, throttleMs);
            byDue.remove();
            if (keepsWaiting) {
                queue.dueMs = Math.min(nowMs + throttleMs, first.deadlineMs());
            } else {
                queue.requests.poll();
            }
            if (queue.requests.isEmpty()) {
                queues.remove(queue.sender, queue);
            } else {
                byDue.add(queue);
            }
            if (released != null) {
                return released;
            }
        }
        return null;
    }

    /** @return 0 if the request may pass; otherwise how long until it may, in milliseconds */
    private int charge(Delayed first, long nowMs) {
        try {
            int waitMs = quota.timeToTokenMs(first.user, first.client, 0, nowMs);
            // Without a token charge() counts a refusal, so it has to be the last try.
            return waitMs > 0 && nowMs < first.deadlineMs()
                    ? waitMs
                    : quota.charge(first.user, first.client, first.producerId, nowMs);
        } catch (Throwable e) {
            faults.add(e);
            return 0;
        }
    }

    private void release(Released released) {
        Object request = released.delayed.request;
        boolean passes = released.throttleMs == 0;
        try {
            held.release(released.delayed.hold);
            // If one fails, the other is tried, so that the client gets an answer.
            if (passes && !resubmit(request)) {
                passes = false;
                refuse(request, 0);
            } else if (!passes && !refuse(request, released.throttleMs)) {
                passes = resubmit(request);
            }
        } finally {
            synchronized (this) {
                requests--;
                bytes -= released.delayed.bytes;
                passed += passes ? 1 : 0;
            }
        }
        if (passes) {
            users.countDelayed(released.delayed.user);
        }
    }

    private boolean resubmit(Object request) {
        try {
            resubmitted.add(request);
            broker.resubmit(request);
            return true;
        } catch (Throwable e) {
            resubmitted.remove(request);
            faults.add(e);
            return false;
        }
    }

    private boolean refuse(Object request, int throttleMs) {
        try {
            refuse.accept(request, throttleMs);
            return true;
        } catch (Throwable e) {
            faults.add(e);
            return false;
        }
    }

    /** Releases all requests uncharged: nobody decides on them any more. */
    @Override
    public synchronized void close() {
        closed = true;
        notifyAll();
    }

    /** Requests that wait now. */
    synchronized long requests() {
        return requests;
    }

    /** Their size. */
    synchronized long bytes() {
        return bytes;
    }

    /** Requests that waited and then passed. */
    synchronized long passed() {
        return passed;
    }

    /** Requests that were refused because there was no room for them here. */
    synchronized long rejected() {
        return rejected;
    }
}
