package io.tollgate.kafka.admit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.admit.FakePartitions.Request;
import io.tollgate.kafka.admit.heap.Refuser;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.wiring.BudgetProbe;
import java.lang.reflect.Field;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Requests whose token comes soon, with a real engine and the real clock. */
class GuardDelayTest extends ProduceRig {
    /**
     * Allows one producer ID at once, then one each {@code everyMs}, and delays of up to ten
     * seconds.
     */
    private void guardWithDelay(int everyMs) throws Exception {
        guardWithDelay(everyMs, Jvm.real());
    }

    private void guardWithDelay(int everyMs, Jvm jvm) throws Exception {
        broker.properties.put(Setting.BURST.key, "0");
        broker.properties.put(Setting.MAX_DELAY.key, "10000");
        guard(3_600_000 / everyMs, "enforce", jvm);
        assertTrue(passes(request(batch(0, 1, 0))));
    }

    /**
     * Sends new producer IDs until one is over the quota. On a slow machine there are tokens for
     * some.
     */
    private Request delayedRequest() {
        for (long producerId = 2; producerId < 1_000; producerId++) {
            Request request = request(batch(0, producerId, 0));
            if (!passes(request)) {
                return request;
            }
        }
        throw new AssertionError("there was a token for each");
    }

    private Request resubmitted() throws Exception {
        Object request = broker.resubmitted.poll(30, TimeUnit.SECONDS);
        assertTrue(request != null, "it never came back");
        return (Request) request;
    }

    private static void await(String attribute, long value) throws Exception {
        for (long end = System.nanoTime() + 30_000_000_000L; total(attribute) != value; Thread.sleep(5)) {
            assertTrue(System.nanoTime() < end, attribute + " is " + total(attribute));
        }
    }

    @Test
    void a_delayed_request_passes_by_itself_and_is_counted_once() throws Exception {
        guardWithDelay(300);
        Request delayed = delayedRequest();
        assertEquals(List.of(), broker.refusals, "not answered");
        Request resubmitted = resubmitted();
        assertEquals(delayed, resubmitted);
        assertTrue(passes(resubmitted));
        await("Delayed", 1);
        long producerId = delayed.batches().get(0).producerId();
        assertEquals(producerId, total("Admitted"), "each from 1 on");
        assertEquals(0, total("Throttled"));
        assertEquals(0, total("Known"), "the second look at the request is not counted");
        assertTrue(passes(request(batch(0, producerId, 1))));
        assertEquals(1, total("Known"));
        await("DelayedNow", 0);
        assertEquals(0, total("DelayedBytesNow"));
        assertEquals(0, total("Faults"));
    }

    @Test
    void over_by_more_than_the_delay_is_refused_at_once() throws Exception {
        guardWithDelay(60_000);
        assertFalse(passes(request(batch(0, 2, 0))));
        assertEquals(1, broker.refusals.size());
        assertEquals(0, total("DelayedNow"));
        assertEquals(1, total("Throttled"));
    }

    @Test
    void a_request_that_cannot_be_resubmitted_or_has_several_new_ids_is_refused_at_once() throws Exception {
        guardWithDelay(5_000);
        broker.canResubmit = false;
        assertFalse(passes(request(batch(0, 2, 0))));
        assertEquals(1, broker.refusals.size());
        broker.canResubmit = true;
        assertFalse(passes(request(batch(0, 3, 0), batch(1, 4, 0))));
        assertEquals(2, broker.refusals.size(), "several producer IDs in one request");
        assertEquals(0, total("DelayedNow"));
    }

    @Test
    void a_request_that_costs_no_token_is_not_delayed() throws Exception {
        guardWithDelay(5_000);
        broker.append(request(batch(1, 2, 0)));
        assertTrue(passes(request(batch(1, 2, 1))));
        assertFalse(guard.interceptProduce(request(batch(9, 3, 0))));
        assertEquals(0, total("DelayedNow"));
    }

    @Test
    void a_delayed_batch_does_not_overtake_the_refused_one_it_was_sent_behind() throws Exception {
        guardWithDelay(3_000);
        broker.canResubmit = false;
        assertFalse(passes(request(batch(0, 2, 0))));
        broker.canResubmit = true;
        // Behind a refused batch it is refused, too, and not delayed.
        assertFalse(passes(request(batch(0, 2, 1))));
        assertEquals(List.of(0), broker.refusals.subList(1, 2));
        // The refused batch itself is delayed. Once it has passed, the other one may.
        assertTrue(guard.interceptProduce(request(batch(0, 2, 0))));
        assertTrue(passes(resubmitted()));
        assertTrue(passes(request(batch(0, 2, 1))));
    }

    @Test
    void a_delayed_request_that_cannot_be_resubmitted_is_answered() throws Exception {
        guardWithDelay(300);
        broker.failureToResubmit = new IllegalStateException("on purpose");
        delayedRequest();
        await("DelayedNow", 0);
        assertEquals(List.of(0), broker.refusals, "the client may send it again at once");
        assertEquals(1, total("Faults"));
        assertEquals(0, total("Delayed"));
        assertEquals(0, total("RefusedForQuota"), "it had its token");
    }

    /** If it passed now, Kafka would get it a second time with its token. */
    @Test
    void a_delayed_request_stays_delayed_if_the_charge_for_its_heap_fails() throws Exception {
        guardWithDelay(5_000, new SteppedJvm());
        // No input makes the charge fail, but a full heap can.
        Field owners = Refuser.class.getDeclaredField("owners");
        owners.setAccessible(true);
        owners.set(new BudgetProbe(budget).refuser(), null);
        assertFalse(passes(request(batch(0, 2, 0))));
        assertEquals(1, total("DelayedNow"));
        assertEquals(1, total("Faults"));
    }

    @Test
    void delayed_requests_pass_after_closing() throws Exception {
        // The clock stands still, so no token comes.
        guardWithDelay(5_000, new SteppedJvm());
        assertTrue(guard.interceptProduce(request(batch(0, 2, 0))));
        assertEquals(1, total("DelayedNow"));
        guard.close();
        assertTrue(passes(resubmitted()));
    }
}
