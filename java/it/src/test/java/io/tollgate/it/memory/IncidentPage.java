package io.tollgate.it.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.it.ManualShell;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Runs the code blocks of a page of the manual, and knows which of them have not run. */
public final class IncidentPage {
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    private final ManualShell shell;
    private final int heapMb;
    private final List<String> blocks;
    private final Set<String> notRun;

    IncidentPage(BrokerProcess broker, int heapMb, Path home) throws Exception {
        this(broker, heapMb, home, read("out-of-memory.md"));
    }

    public IncidentPage(BrokerProcess broker, int heapMb, Path home, String text) throws Exception {
        shell = new ManualShell(broker, home, PATIENCE);
        this.heapMb = heapMb;
        blocks = Stream.of(text.split("```sh\n"))
                .skip(1)
                .map(rest -> rest.split("\n```")[0])
                .toList();
        notRun = new HashSet<>(blocks);
    }

    public static String read(String page) throws IOException {
        return Files.readString(BuildTree.repository().resolve("docs").resolve(page));
    }

    /** Runs the one block that contains {@code words}, and returns what it printed. */
    String run(String words) throws Exception {
        return run(words, "");
    }

    /** @param more is appended to the command */
    String run(String words, String more) throws Exception {
        return run("", words, more);
    }

    /** @param before runs first in the same shell */
    public String run(String before, String words, String more) throws Exception {
        List<String> found =
                blocks.stream().filter(block -> block.contains(words)).toList();
        assertEquals(1, found.size(), "blocks with " + words);
        notRun.remove(found.get(0));
        return shell.run(before + found.get(0).replace("--heap 6G", "--heap " + heapMb + "M") + more);
    }

    Set<String> notRun() {
        return notRun;
    }
}
