package io.tollgate.measure;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import io.tollgate.it.client.ClientProgram.Result;
import io.tollgate.it.client.ClientRun;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The part of docs/clients.md that {@code make test-clients} measures, if all its tests pass. */
final class ClientsPage {
    private static final DocsPart PART = new DocsPart("docs/clients.md", "test-clients");

    private ClientsPage() {}

    /** Replaces what stands between the page's markers. */
    static void write(List<ClientRun> runs) throws IOException, InterruptedException {
        PART.write(DocsPart.wrap("Tested: " + libraries(inMode(runs, "advised")) + "."));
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
}
