package io.tollgate.kafka.hooks;

import java.util.List;
import net.bytebuddy.asm.AsmVisitorWrapper;

/**
 * One thing that the agent adds to a class of Kafka: the methods and their advice. A hook is
 * applied as a whole or not at all. Its {@link Feature} says what is lost without it.
 *
 * <p>Advice is copied into Kafka's method. So it can call only what is public, and must suppress
 * whatever that throws: see {@code FaultHandler.around}.
 */
interface Hook {
    /** The names that the hooked class has in the supported Kafka versions, the newest first. */
    List<String> owners();

    /** Whether this owner has the hook's methods. Kafka 4.0 has spread some over two of them. */
    default boolean isIn(KafkaClassFile owner) {
        return true;
    }

    /** Whether a broker in this mode needs the hook. */
    default boolean isNeeded(boolean hasZooKeeper) {
        return true;
    }

    /** Each advice with the methods that get it. */
    List<AsmVisitorWrapper> advice(KafkaClassFile owner) throws Unsupported;

    /** The agent's classes that call Kafka for this hook. Kafka must have all that they use. */
    default List<Class<?>> adapters(KafkaClassFile owner) throws Unsupported {
        return List.of();
    }

    /**
     * Tries Kafka's own code, once all hooks of the feature are applied.
     *
     * @return how it behaves differently from what the hook assumes, or null
     */
    default String difference() {
        return null;
    }
}
