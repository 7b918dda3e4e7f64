package io.tollgate.kafka.lives;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Kafka's attempts to load a snapshot from one {@link Disk}, in the current step.
 *
 * <p>The agent leaves a snapshot empty if a load finds no space for it. Where the guarded twin has
 * discarded such a snapshot, the stock twin finds its own damaged. The twins must then agree in
 * full. {@link Losses} checks that each such snapshot had a cause.
 */
final class Loads {
    /** One attempt, with the snapshot as it was then. */
    static final class Attempt {
        final SnapshotCopy snapshot;
        boolean hasSucceeded;

        Attempt(SnapshotCopy snapshot) {
            this.snapshot = snapshot;
        }

        /** Whether Kafka has discarded a snapshot that the agent had split or left empty. */
        boolean hasFailedForAgent() {
            return !hasSucceeded && (snapshot.isSplit() || snapshot.isEmpty());
        }
    }

    private final Path root;
    private final List<Attempt> attempts = new ArrayList<>();

    /** Those of the guarded twin, which takes each step first. Null on the guarded twin. */
    private Loads ofGuarded;

    Loads(Path root) {
        this.root = root;
    }

    void follow(Loads guarded) {
        ofGuarded = guarded;
    }

    Attempt begin(SnapshotCopy snapshot) {
        Attempt attempt = new Attempt(snapshot);
        attempts.add(attempt);
        return attempt;
    }

    /**
     * Drops the attempt that the failure of the directory has ended. Kafka has kept its snapshot.
     */
    void dropInterrupted() throws IOException {
        if (!attempts.isEmpty()) {
            Attempt last = attempts.get(attempts.size() - 1);
            Path file = last.snapshot.path();
            boolean isKept = Files.exists(file) && SnapshotCopy.of(file).equals(last.snapshot);
            if (!last.hasSucceeded && last.snapshot.isSplit() && isKept) {
                attempts.remove(last);
            }
        }
    }

    List<Attempt> all() {
        return attempts;
    }

    /** Whether the attempt that has just begun is to find this snapshot damaged. */
    boolean findsDamage(Path snapshot) {
        if (ofGuarded == null) {
            return false;
        }
        int number = of(snapshot).size() - 1;
        List<Attempt> same = ofGuarded.of(ofGuarded.root.resolve(root.relativize(snapshot)));
        return number >= 0 && number < same.size() && same.get(number).hasFailedForAgent();
    }

    private List<Attempt> of(Path snapshot) {
        return attempts.stream()
                .filter(attempt -> attempt.snapshot.path().equals(snapshot))
                .toList();
    }

    void endStep() {
        attempts.clear();
    }
}
