package io.tollgate.it.agent;

import io.tollgate.it.broker.BrokerProcess;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Blocks the store of a running broker, as a full disk would, while Kafka's own files still grow. A
 * folder takes the name of the store's scratch file. Kafka does not start with that folder.
 */
public final class Store {
    private Store() {}

    /** The agent notices this when it next moves entries to disk. */
    public static void block(BrokerProcess broker) throws Exception {
        Eventually.assertEquals(true, () -> tryBlock(broker));
    }

    private static boolean tryBlock(BrokerProcess broker) throws IOException {
        // The agent would delete an empty folder, so it gets its name only when it has a file.
        Path folder = Files.createDirectories(broker.data().resolveSibling("obstacle"));
        Files.writeString(folder.resolve("file"), "");
        try {
            Files.move(folder, scratch(broker));
            return true;
        } catch (FileSystemException agentIsWriting) {
            return false;
        }
    }

    /** Returns when the agent has moved entries again, if it had noticed the block. */
    public static void unblock(BrokerProcess broker) throws Exception {
        Files.move(scratch(broker), broker.data().resolveSibling("obstacle"));
        Eventually.assertEquals(0L, () -> Guarded.total(broker, "StoreBlocked"));
    }

    private static Path scratch(BrokerProcess broker) {
        return broker.data().resolve("tollgate.scratch");
    }
}
