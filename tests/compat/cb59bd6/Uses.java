import io.tollgate.Decision;
import io.tollgate.FilterSize;
import io.tollgate.Restored;
import io.tollgate.Tollgate;
import io.tollgate.TollgateConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * Uses what is new in io.tollgate. Prints a line for each use: "+ use", or "- use" if the answer is
 * wrong. A use is a lambda, so that a method that is gone breaks only its own line.
 */
public final class Uses {
    static List<String> source;

    static void use(Callable<Boolean> use) {
        String line = source.get(new Throwable().getStackTrace()[1].getLineNumber() - 1).strip();
        try {
            System.out.println((use.call() ? "+ " : "- ") + line);
        } catch (Exception | LinkageError broken) {
            System.out.println("- " + line + " // " + broken);
        }
    }

    /** For a call that returns nothing. */
    static boolean done(Runnable call) {
        call.run();
        return true;
    }

    static boolean knowsAlice(Restored restored) {
        try (Tollgate gate = restored.engine()) {
            return gate.contains(gate.intern("alice", 2000), 1, 2000) && restored.principals() == 2 && restored.layers() >= 0
                    && restored.principalsLeftOut() == 0 && restored.layersLeftOut() == 0;
        }
    }

    public static void main(String[] arguments) throws Exception {
        source = Files.readAllLines(Path.of(arguments[0]));
        TollgateConfig config = TollgateConfig.builder().seed(7).defaultKeyLimit(2).monotonicClock(true).build();
        FilterSize size = config.sizeOfFilter(1000);
        use(() -> size.layerPids() > 0 && size.layerBits() == 8 * size.layerBytes() && size.layers() == 5);
        use(() -> size.bytes() == size.layers() * size.layerBytes() && size.falsePositiveRate() <= 0.001);
        use(() -> new FilterSize(1, 2, 3, 4, 5, 0.5).bytes() == 5 && new Restored(null, 1, 2, 3, 4).layers() == 2);
        try (Tollgate gate = Tollgate.create(config)) {
            int alice = gate.intern("alice", 1000);
            int bob = gate.intern("bob", 1000);
            long[] keys = {1, 2, 3};
            long[] decisions = new long[3];
            use(() -> gate.name(alice).equals("alice"));
            use(() -> gate.keyOf("a key") == Long.parseUnsignedLong("2832980885504960113") && gate.keyOf("a key".getBytes()) == gate.keyOf("a key"));
            use(() -> done(() -> gate.trackMany(alice, keys, 1000, decisions)) && Decision.kind(decisions[2]) == Decision.THROTTLED);
            use(() -> done(() -> gate.trackMany(alice, keys, 0, 1, 1000, decisions)) && Decision.kind(decisions[0]) == Decision.KNOWN);
            use(() -> done(() -> gate.setKeyLimit("alice", 3, 1000)) && gate.keyLimit(alice) == 3);
            use(() -> done(() -> gate.trackManyFrom(alice, 9, keys, 1000, decisions)) && Decision.kind(decisions[2]) == Decision.ADMITTED);
            use(() -> done(() -> gate.trackManyFrom(alice, 9, keys, 2, 1, 1000, decisions)) && Decision.kind(decisions[2]) == Decision.KNOWN);
            use(() -> done(() -> gate.clearKeyLimit("alice", 1000)) && gate.keyLimit(alice) == 2);
            use(() -> done(() -> gate.setDefaultKeyLimit(Tollgate.NO_KEY_LIMIT, 1000)) && gate.keyLimit(alice) == Long.MAX_VALUE);
            use(() -> done(() -> gate.setQuota("bob", 1, 1, 1000)) && gate.waitMs(bob, 0, 1000) == 0 && gate.waitMs(bob, 5, 1000) > 0);
            use(() -> gate.waitMsFrom(bob, 9, 0, 1000) == 0 && Tollgate.STALE == -1);
            use(() -> knowsAlice(Tollgate.restore(config, gate.snapshot(2000), 2000)));
            Path file = Path.of("java@2000.tollgate");
            gate.writeSnapshot(file, 2000);
            use(() -> knowsAlice(Tollgate.restoreFile(config, file, 2000)));
        }
    }
}
