package io.tollgate.it.heap;

import static io.tollgate.it.heap.Heap.FLOODED;
import static io.tollgate.it.heap.Heap.PARTITIONS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.Release;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.Store;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.BatchSender.Stored;
import io.tollgate.it.client.TransactionalIds;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Floods that packing alone does not absorb. */
@Ci
class HeapFloodsIT {
    private static final int HEAP_MB = 128;
    private static final int USERS = 150;
    private static final int QUOTA = 200;
    private static final int AT_ONCE = 2;

    private static BrokerBuilder broker(String name) {
        return Guarded.broker(name).heapMb(HEAP_MB);
    }

    @Test
    void many_users_within_their_quotas_pass_until_the_store_is_blocked() throws Exception {
        List<String> users = IntStream.range(0, USERS).mapToObj(n -> "user" + n).toList();
        List<BatchSender> floods = new ArrayList<>();
        try (BrokerProcess broker = broker("heap-users")
                        // A budget for about 75,000 packed entries.
                        .property(Heap.SHARE, "0.003")
                        .property(Guarded.RATE, Integer.toString(QUOTA))
                        .users(Stream.concat(users.stream(), Stream.of("neighbour"))
                                .toArray(String[]::new))
                        .start();
                BatchSender neighbour = new BatchSender(broker, "neighbour", "127.0.0.3")) {
            Heap heap = new Heap(broker);
            broker.createTopic(FLOODED, PARTITIONS);
            Stored paused = neighbour.send(FLOODED, 1, 0);
            for (String user : users) {
                floods.add(heap.connect(user, 2));
            }
            int each = 0;
            long nextId = 100_000;
            while (heap.get("StoredEntries") == 0) {
                for (BatchSender flood : floods) {
                    assertEquals(0, flood.flood(FLOODED, PARTITIONS, nextId, AT_ONCE));
                    nextId += AT_ONCE;
                }
                each += AT_ONCE;
            }
            assertEquals(0, heap.get("HeapStep"));
            assertEquals(1 + each * USERS * PARTITIONS, broker.producerIdCount());

            Store.block(broker);
            List<BatchSender> unrefused = new ArrayList<>(floods);
            for (int round = each; round < QUOTA && !unrefused.isEmpty(); round++) {
                for (Iterator<BatchSender> flood = unrefused.iterator(); flood.hasNext(); ) {
                    if (!flood.next().send(FLOODED, PARTITIONS, nextId++, 0).passed()) {
                        flood.remove();
                    }
                }
                assertEquals(Errors.NONE, neighbour.send(FLOODED, nextId++, 0).error());
            }
            assertEquals(USERS, heap.get("HeapRefusals"));
            assertEquals(0, heap.get("Throttled"));
            heap.assertLine("Tollgate refuses new producers: ", "topic flooded", "151 users, of whom none stands out");
            assertEquals(paused, neighbour.send(FLOODED, 1, 0));
            assertEquals(0, heap.get("Forgotten"));
            assertEquals(0, heap.get("Faults"));
        } finally {
            floods.forEach(BatchSender::close);
        }
    }

    /** In CI, ProductionCluster has such a flood and a bystander. */
    @Test
    @Release
    void a_flood_of_transactional_ids_is_refused_and_a_neighbours_passes() throws Exception {
        int length = 30_000;
        try (BrokerProcess broker = broker("heap-ids").start();
                BatchSender flood = new BatchSender(broker, "", "127.0.0.2");
                BatchSender neighbour = new BatchSender(broker, "", "127.0.0.3")) {
            Heap heap = new Heap(broker);
            TransactionalIds.await(flood.connection(), "first");
            int most = (HEAP_MB << 20) / length;
            Errors error = Errors.NONE;
            for (int n = 0; n < most && error == Errors.NONE; n++) {
                error = ask(flood, TransactionalIds.incompressible("", n, length));
            }
            assertEquals(Errors.COORDINATOR_LOAD_IN_PROGRESS, error);
            assertEquals(1, heap.get("HeapRefusals"));
            assertTrue(heap.get("HeapUsedBytes") > 1.5 * heap.get("HeapBudgetBytes"));
            heap.assertLine("Tollgate refuses new producers: ", "held by transactional IDs", "127.0.0.2");

            assertEquals(Errors.NONE, ask(neighbour, "neighbour"));
            try (BatchSender again = heap.connect(2)) {
                assertEquals(
                        Errors.NONE,
                        ask(again, TransactionalIds.incompressible("", 0, length)),
                        "the coordinator has it already");
            }
            assertEquals(0, heap.get("Faults"));
        }
    }

    private static Errors ask(BatchSender client, String transactionalId) throws Exception {
        return Errors.forCode(
                TransactionalIds.ask(client.connection(), transactionalId).errorCode());
    }
}
