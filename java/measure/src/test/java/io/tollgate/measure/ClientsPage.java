package io.tollgate.measure;

import static io.tollgate.measure.DocsPart.format;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import io.tollgate.it.client.ClientProgram.Result;
import io.tollgate.it.client.ClientRun;
import java.io.IOException;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The part of docs/clients.md that {@code make test-clients} measures, if all its tests pass. */
final class ClientsPage {
    private static final DocsPart PART = new DocsPart("docs/clients.md", "test-clients");

    private ClientsPage() {}

    /**
     * Replaces what stands between the page's markers.
     *
     * @param givenUp the runs in which a library lacked its setting
     */
    static void write(List<ClientRun> runs, List<ClientRun> givenUp) throws IOException, InterruptedException {
        PART.write(text(runs, givenUp));
    }

    static String text(List<ClientRun> runs, List<ClientRun> givenUp) {
        List<ClientRun> idempotent = inMode(runs, "advised");
        ClientRun transactions = inMode(runs, "transactions").get(0);
        DoubleSummaryStatistics waits =
                idempotent.stream().mapToDouble(ClientRun::overQuotaS).summaryStatistics();
        String all = format(
                "Tested: %s. Each delivered all %,d messages of %d idempotent producers, which were over the quota for"
                        + " %.0f to %.0f s, and exactly the %,d committed messages of %d transactional producers.",
                libraries(idempotent),
                idempotent.get(0).load().all(),
                idempotent.get(0).load().producers(),
                waits.getMin(),
                waits.getMax(),
                transactions.load().all(),
                transactions.load().producers());
        return DocsPart.wrap(all) + "\n" + DocsPart.wrap(withoutSetting(givenUp));
    }

    private static List<ClientRun> inMode(List<ClientRun> runs, String mode) {
        return runs.stream().filter(run -> run.mode().equals(mode)).toList();
    }

    private static String libraries(List<ClientRun> runs) {
        Map<String, List<String>> versions = runs.stream()
                .map(ClientRun::result)
                .collect(groupingBy(Result::client, LinkedHashMap::new, mapping(Result::version, toList())));
        List<String> libraries = new ArrayList<>();
        versions.forEach((client, its) -> libraries.add(client + " " + DocsPart.list(its)));
        return String.join(", ", libraries);
    }

    private static String withoutSetting(List<ClientRun> runs) {
        List<String> failed = runs.stream()
                .map(ClientRun::result)
                .map(result -> format("%d with %s %s", result.failed().size(), result.client(), result.version()))
                .toList();
        return format(
                "When the wait outlasts the default retries, the application gets an error for each message that"
                        + " fails. Of %d messages, that was %s. With their setting, they delivered all.",
                runs.get(0).load().all(), DocsPart.list(failed));
    }
}
