import io.tollgate.Decision;
import io.tollgate.NativeLoader;
import io.tollgate.Refusal;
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

    public static void main(String[] arguments) throws Exception {
        source = Files.readAllLines(Path.of(arguments[0]));
        use(() -> done(() -> NativeLoader.load(List.of(Path.of(".")))));
        use(() -> List.of(Refusal.values()).equals(List.of(Refusal.NONE, Refusal.QUOTA, Refusal.KEY_LIMIT, Refusal.MEMORY, Refusal.OVERFLOW)));
        try (Tollgate gate = Tollgate.create(TollgateConfig.builder().seed(7).defaultKeyLimit(1).build())) {
            int alice = gate.intern("alice", 1000);
            int bob = gate.intern("bob", 1000);
            use(() -> Decision.kind(gate.track(alice, 1, 1000)) == Decision.ADMITTED);
            use(() -> gate.refusal(alice, 2, 1000) == Refusal.KEY_LIMIT && gate.refusal(alice, 1, 1000) == Refusal.NONE);
            use(() -> gate.refusal(alice, 9, 2, 1000) == Refusal.KEY_LIMIT);
            use(() -> gate.forget(alice, 1, 1000) && !gate.forget(alice, 1, 1000));
            use(() -> Decision.kind(gate.track(alice, 2, 1000)) == Decision.ADMITTED);
            gate.setKeyLimit("bob", 5, 1000);
            gate.setQuota("bob", 1, 1, 1000);
            use(() -> Decision.kind(gate.track(bob, 1, 1000)) == Decision.ADMITTED && gate.refusal(bob, 2, 1000) == Refusal.QUOTA);
            use(() -> gate.refusedForMemory() == 0);
        }

        // The release's uses.c wrote this table. snapshots.txt restores it only without a key limit.
        Path file = Path.of(arguments[0]).resolveSibling("snapshots/c@2000.tollgate");
        try (Tollgate gate = Tollgate.restoreFile(TollgateConfig.builder().defaultKeyLimit(1000).build(), file, 2000).engine()) {
            int alice = gate.intern("alice", 2000);
            use(() -> gate.contains(alice, 1001, 2000) && gate.refusal(alice, 500, 2000) == Refusal.KEY_LIMIT);
            use(() -> gate.forget(alice, 1, 2000) && Decision.kind(gate.track(alice, 500, 2000)) == Decision.ADMITTED);
        }
    }
}
