package io.tollgate.kafka.keep.list;

import static io.tollgate.kafka.Threads.race;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.function.Executable;

/** The races of the responses that take heap. {@code Schedules} runs each public method. */
public final class ResponseRaces {
    private ResponseRaces() {}

    /** Two clients each ask for a list that takes the whole allowance, and do not read it. */
    public static void responses() {
        long maxBytes = 2 * ResponseAllowance.SMALL_BYTES;
        ResponseAllowance allowance = new ResponseAllowance(() -> maxBytes, () -> {});
        List<Object> unsent = new CopyOnWriteArrayList<>();
        Executable client = () -> {
            if (allowance.take(maxBytes)) {
                Object request = new Object();
                unsent.add(request);
                allowance.built(request, maxBytes);
            }
        };
        race(client, client);
        assertEquals(1, unsent.size());
    }
}
