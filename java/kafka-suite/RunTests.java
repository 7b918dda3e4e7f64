import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * Runs tests and writes a line for each when it ends: {@code SUCCESSFUL}, {@code FAILED}, {@code
 * ABORTED} or {@code SKIPPED}, then JUnit's unique ID. A class gets a line if its set-up or
 * clean-up fails, or if its ID was an argument. The console of JUnit 5.10, which Kafka 4.0's tests
 * need, can't run one case of a test with parameters again.
 *
 * <p>{@code -Dsuite.watch=FILE} also writes what {@link PackWatch} saw.
 */
public final class RunTests {
    private RunTests() {}

    /** @param arguments the file for the lines; then a class, or the unique IDs of tests */
    public static void main(String[] arguments) throws IOException {
        String watchFile = System.getProperty("suite.watch");
        PackWatch watch = new PackWatch();
        if (watchFile != null) {
            watch.start();
        }
        try (PrintStream results = new PrintStream(arguments[0])) {
            LauncherFactory.create()
                    .execute(
                            LauncherDiscoveryRequestBuilder.request()
                                    .selectors(Arrays.stream(arguments)
                                            .skip(1)
                                            .map(RunTests::selector)
                                            .toList())
                                    .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
                                    .build(),
                            new Results(results, List.of(arguments)),
                            watch);
        }
        if (watchFile != null) {
            watch.write(Path.of(watchFile));
        }
        // Kafka's tests leave threads behind.
        System.exit(0);
    }

    private static DiscoverySelector selector(String name) {
        return name.startsWith("[") ? DiscoverySelectors.selectUniqueId(name) : DiscoverySelectors.selectClass(name);
    }

    private record Results(PrintStream to, List<String> wanted) implements TestExecutionListener {
        @Override
        public void executionFinished(TestIdentifier test, TestExecutionResult result) {
            if (test.isTest()
                    || result.getStatus() != TestExecutionResult.Status.SUCCESSFUL
                    || wanted.contains(test.getUniqueId())) {
                to.println(result.getStatus() + " " + test.getUniqueId());
            }
            result.getThrowable().ifPresent(why -> {
                System.out.println(test.getUniqueId());
                why.printStackTrace(System.out);
            });
        }

        @Override
        public void executionSkipped(TestIdentifier test, String reason) {
            to.println("SKIPPED " + test.getUniqueId());
        }
    }
}
