package io.tollgate.kafka.log;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;

/**
 * Catches what the agent logs: without a provider, slf4j leads nowhere and its lines go to standard
 * error.
 */
public final class Lines implements AutoCloseable {
    private final PrintStream before = System.err;
    private final ByteArrayOutputStream caught = new ByteArrayOutputStream();

    private volatile Consumer<String> listener = line -> {};

    public Lines() {
        System.setErr(new PrintStream(caught, true, StandardCharsets.UTF_8) {
            @Override
            public void println(String line) {
                super.println(line);
                if (isOfAgent(line)) {
                    listener.accept(line);
                }
            }
        });
    }

    /** Shows each further line to {@code next}, on the thread that logs it. */
    public void onLine(Consumer<String> next) {
        listener = next;
    }

    public List<String> soFar() {
        return caught.toString(StandardCharsets.UTF_8)
                .lines()
                .filter(Lines::isOfAgent)
                .toList();
    }

    /** slf4j complains of its missing provider in whichever test logs first. */
    private static boolean isOfAgent(String line) {
        return !line.startsWith("SLF4J");
    }

    @Override
    public void close() {
        System.setErr(before);
    }
}
