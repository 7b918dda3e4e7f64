package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.Generation;
import java.util.List;

/**
 * Lists the hooks of each {@link Feature}. The hooks' callbacks use {@code Feature}, so a list
 * inside that enum would create a dependency cycle.
 */
final class Hooks {
    private Hooks() {}

    static List<Hook> of(Feature feature) {
        return switch (feature) {
            case REQUESTS -> List.of(new ProduceHook());
            case TRANSACTIONS -> List.of(new TransactionHook());
            case TRANSACTIONAL_IDS -> List.of(new TransactionalIdHook());
            case AUTHORIZATION -> List.of(new AdapterHook(Generation::acls));
            case DELAYS -> List.of(new AdapterHook(Generation::requests));
            case QUOTA_NAME -> List.of(new QuotaNameHook());
            case QUOTA_VALUES -> List.of(new QuotaValueHook());
            case KRAFT_QUOTAS -> List.of(new KraftQuotaHook());
            case ZOOKEEPER_QUOTAS -> List.of(new ZooKeeperQuotaHook(), new ZooKeeperEntityHook());
            case OLD_PRODUCERS -> List.of(new NewEntryHook(), new LogManagerHook());
            case HEAP_BUDGET -> List.of(new ProducerStateHook(), new LogHook(), new ReplayHook());
            case EXPIRED_PRODUCERS -> List.of(new ExpiryHook());
            case ENDED_TRANSACTIONS -> List.of(new EndedTransactionHook());
            case BACKGROUND_SYNC -> List.of(new FlushHook());
            case DESCRIBE_PRODUCERS -> List.of(new DescribeHook());
            case UNSENT_RESPONSES -> List.of(new SendHook());
            case FAILED_LOADS -> List.of(new LoaderHook());
            case CLEANER_BUFFER -> List.of(new CleanerHook());
            case PACKED_IDS -> List.of(new CoordinatorHook());
        };
    }
}
