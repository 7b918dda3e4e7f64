package io.tollgate.kafka.report;

import io.tollgate.kafka.config.ClientName;
import java.util.ArrayList;
import java.util.List;

/**
 * The application that has added most producer state lately.
 *
 * @param user its user, or {@link TopClients#ALL_USERS} if no user stands out
 * @param clientId its client ID as the log shows it. If it has several, that is their pattern
 * @param example the one of its client IDs that has added most
 * @param isTransactional whether transactional producers have added most of its state
 */
public record Suspect(String user, String clientId, String example, boolean isTransactional) {
    /** Returns the name of a quota for its client IDs. */
    ClientName quotaName() {
        // A star in a single ID is plain text. No command line can have a zero byte.
        String wildcards = clientId.equals(example) ? "\0" : "[*\0]";
        boolean isCut = ClientGroup.isCut(example) && clientId.endsWith(ClientGroup.CUT);
        String text = isCut ? clientId.substring(0, clientId.length() - 1) : clientId;
        List<String> parts = new ArrayList<>(List.of(text.split(wildcards, -1)));
        if (isCut && !parts.get(parts.size() - 1).isEmpty()) {
            parts.add("");
        }
        return ClientName.of(parts);
    }
}
