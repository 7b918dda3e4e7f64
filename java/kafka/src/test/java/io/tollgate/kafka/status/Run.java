package io.tollgate.kafka.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.Launcher;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

/** One run of the command. Its time-out is long, unless the arguments set another. */
record Run(int exitStatus, String output) {
    static Run status(String... arguments) throws InterruptedException {
        return among(List.of(), arguments);
    }

    /**
     * The command sees only these processes, because the machine may run other people's brokers.
     */
    static Run among(List<Process> processes, String... arguments) throws InterruptedException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);
        int exitStatus = StatusCommand.run(
                List.of(commandLine(arguments)), () -> processes.stream().map(Process::toHandle), out, out);
        return new Run(exitStatus, bytes.toString(StandardCharsets.UTF_8));
    }

    /** @param arguments must name an address or a process */
    static Run inOwnJvm(List<String> options, String... arguments) throws Exception {
        Process process = FakeJvm.java(options, Launcher.class, commandLine(arguments))
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Run(process.waitFor(), output);
    }

    private static String[] commandLine(String... arguments) {
        return Stream.concat(Stream.of("status", "--timeout", "120"), Stream.of(arguments))
                .toArray(String[]::new);
    }

    /** @param parts in their order, with one space for any white space */
    void assertSays(int expectedStatus, String... parts) {
        String text = output.replaceAll("\\s+", " ");
        int from = 0;
        for (String part : parts) {
            from = text.indexOf(part, from);
            assertTrue(from >= 0, "'" + part + "' is missing in:\n" + output);
            from += part.length();
        }
        assertEquals(expectedStatus, exitStatus, output);
    }
}
