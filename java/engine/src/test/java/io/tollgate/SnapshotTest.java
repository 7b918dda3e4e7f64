package io.tollgate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An engine goes on after a restart. */
class SnapshotTest {
    private static final int KEYS = 500;

    /** Has another random seed each time, as after a restart. */
    private static TollgateConfig.Builder settings() {
        return TollgateConfig.builder().defaultQuota(10_000, 1.0);
    }

    /** Alice has a layer, and Bob has one key. */
    private static Tollgate filled() {
        Tollgate gate = Tollgate.create(settings().build());
        Principal alice = gate.intern("alice", 0);
        gate.remember(gate.intern("bob", 0), 1, 0);
        for (int key = 0; key < KEYS; key++) {
            gate.track(alice, gate.keyOf("key " + key), 0);
        }
        return gate;
    }

    private static void assertKnowsAll(Restored restored, Tollgate old) {
        try (Tollgate gate = restored.engine()) {
            TollgateStats before = old.totals(0).stats();
            assertEquals(new Restored(gate, 2, before.layers(), 0, 0, 0), restored);
            Principal alice = gate.intern("alice", 2_000);
            assertEquals(before.admitted(), gate.stats(alice, 2_000).admitted());
            for (int key = 0; key < KEYS; key++) {
                assertTrue(gate.contains(alice, gate.keyOf("key " + key), 2_000));
            }
        }
    }

    @Test
    void keys_and_counts_come_back_from_bytes() throws IOException {
        try (Tollgate old = filled()) {
            assertKnowsAll(Tollgate.restore(settings().build(), old.snapshot(1_000), 2_000), old);
        }
    }

    @Test
    void a_principal_of_the_old_engine_stands_for_its_name_in_the_restored_one() throws IOException {
        try (Tollgate old = filled();
                Tollgate gate =
                        Tollgate.restore(settings().build(), old.snapshot(0), 0).engine()) {
            Principal alice = old.intern("alice", 0);
            Principal bob = old.intern("bob", 0);
            assertEquals(Decision.KNOWN, gate.track(alice, gate.keyOf("key 0"), 0));
            assertEquals(Decision.KNOWN, gate.track(bob, 1, 0));
            assertEquals(Decision.ADMITTED, gate.track(bob, 2, 0));
            assertEquals(Decision.NEW, old.touch(bob, 2, 0), "the old engine has its own bob");
            assertEquals(Decision.KNOWN, old.touch(bob, 1, 0));
        }
    }

    @Test
    void a_file_is_replaced_and_only_its_owner_can_read_it(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("state"), "older");
        try (Tollgate old = filled()) {
            old.writeSnapshot(file, 1_000);
            assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
            assertKnowsAll(Tollgate.restoreFile(settings().build(), file, 2_000), old);
        }
    }

    @Test
    void what_no_longer_fits_is_counted() throws IOException {
        try (Tollgate old = filled()) {
            Restored restored = Tollgate.restore(settings().maxPrincipals(1).build(), old.snapshot(0), 0);
            assertEquals(1, restored.principals());
            assertEquals(1, restored.principalsLeftOut());
            long kept = restored.engine().totals(0).stats().livePids();
            assertEquals(old.totals(0).stats().livePids() - kept, restored.keysLeftOut());
        }
    }

    @Test
    void damaged_bytes_and_missing_files_are_refused_with_the_reason(@TempDir Path folder) {
        TollgateConfig config = settings().build();
        Path missing = folder.resolve("missing/state");
        try (Tollgate gate = filled()) {
            byte[] whole = gate.snapshot(0);
            byte[] cut = Arrays.copyOf(whole, whole.length - 1);
            assertSays("cut or damaged", assertThrows(IOException.class, () -> Tollgate.restore(config, cut, 0)));
            assertSays("no snapshot", assertThrows(IOException.class, () -> Tollgate.restore(config, new byte[0], 0)));
            assertSays(missing + ": ", assertThrows(IOException.class, () -> Tollgate.restoreFile(config, missing, 0)));
            assertSays(missing + ": ", assertThrows(IOException.class, () -> gate.writeSnapshot(missing, 0)));
            assertThrows(NullPointerException.class, () -> Tollgate.restore(config, null, 0));
            TollgateConfig wrong = settings().layers(2).build();
            assertThrows(IllegalArgumentException.class, () -> Tollgate.restore(wrong, whole, 0));
        }
    }

    private static void assertSays(String part, Exception refusal) {
        assertTrue(refusal.getMessage().contains(part), refusal::getMessage);
    }
}
