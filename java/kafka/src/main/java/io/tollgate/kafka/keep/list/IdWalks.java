package io.tollgate.kafka.keep.list;

import io.tollgate.kafka.broker.KafkaIdList;
import io.tollgate.kafka.broker.KafkaStateManager;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.KeepListener;
import io.tollgate.kafka.keep.state.StockLimit;
import io.tollgate.kafka.log.Faults;
import io.tollgate.kafka.store.ids.IdExpiry;
import io.tollgate.kafka.store.ids.IdMap;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;

/** Runs Kafka's expiry and ListTransactions over packed transactional IDs, in bounded memory. */
public final class IdWalks {
    /** The pause between two rounds of an expiry, in milliseconds. */
    private static final long ROUND_PAUSE_MS = 20;

    private final StockLimit stockLimit;
    private final ResponseAllowance allowance;
    private final Faults faults;
    private final KeepListener listener;
    /** Kafka's managers with a pass under way. It is weak, because a shutdown drops their tasks. */
    private final Set<Object> expiring = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    IdWalks(HeapState heap, KeepListener listener, ResponseAllowance allowance) {
        this.listener = listener;
        this.stockLimit = heap.stockLimit();
        this.allowance = allowance;
        this.faults = heap.faults();
    }

    /** Begins a pass over a coordinator's packed IDs, unless one is under way. */
    public void expire(KafkaStateManager manager) throws ReflectiveOperationException {
        List<IdMap> maps = manager.maps();
        IdExpiry pass = new IdExpiry(maps, manager.expiredMs());
        if (maps.stream().anyMatch(map -> map.totals().packed() > 0) && expiring.add(manager.manager())) {
            round(manager, pass);
        }
    }

    private void round(KafkaStateManager manager, IdExpiry pass) {
        try {
            if (pass.round(manager.maps(), stockLimit.slackBytes(), manager::expire) && !manager.isShuttingDown()) {
                manager.schedule("tollgate-id-expiration", () -> round(manager, pass), ROUND_PAUSE_MS);
                return;
            }
        } catch (Throwable e) {
            faults.add(e);
        }
        expiring.remove(manager.manager());
    }

    /** Returns the response to ListTransactions, or null if Kafka's own code is to reject it. */
    public Object list(KafkaStateManager manager, Object[] filters) {
        try {
            KafkaIdList list = new KafkaIdList(manager, filters, stockLimit.listBytes(), allowance::take);
            Object response = list.build();
            if (!list.isComplete()) {
                listener.shortenedIdList();
            }
            return response;
        } catch (Throwable e) {
            // Kafka's own code would leave out the packed IDs without a word.
            faults.add(e);
            return KafkaIdList.failure();
        }
    }
}
