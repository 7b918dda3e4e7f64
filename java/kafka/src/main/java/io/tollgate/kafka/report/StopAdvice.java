package io.tollgate.kafka.report;

import io.tollgate.kafka.config.Account;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.ClientName;
import io.tollgate.kafka.config.CurrentMode;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.log.AgentLog;
import java.util.Optional;
import java.util.Set;

/** Advises the quota that stops one leaking application, and spares the user's other clients. */
public record StopAdvice(CurrentMode mode, LiveQuotas quotas, QuotaCommand commands) {
    /** The quota: enough for most applications' restarts, and a twentieth of a flood's rate. */
    static final int PER_HOUR = 100;

    /** The client IDs that the common libraries send if an application sets none. */
    private static final Set<String> DEFAULT_IDS = Set.of("producer-*", "rdkafka", "sarama", "kgo", "kafkajs");

    /**
     * The advice for one application. Each of its two parts is one line.
     *
     * @param effect what the command does and costs, without a final full stop
     */
    public record Stop(String effect, String command) {}

    /**
     * Returns the advice, unless a quota would not stop this application or cannot single it out.
     * A quota only delays transactional producers, and a job such as Flink's needs all of them.
     */
    public Optional<Stop> of(Suspect suspect) {
        ClientName name = suspect.quotaName();
        Account account = new Account(suspect.user(), name.name());
        boolean isTelling = name.hasWildcard()
                ? name.plainText().codePoints().anyMatch(Character::isLetter)
                : !name.plainText().isBlank();
        if (suspect.isTransactional()
                || !isTelling
                || !QuotaCommand.canName(account)
                || !quotas.isAvailable()
                || !quotas.wouldLimit(suspect.user(), suspect.example(), PER_HOUR)) {
            return Optional.empty();
        }
        String whom = "client.id " + ClientGroup.quote(name.name())
                + (suspect.user() == null ? "" : " of user " + AgentLog.oneLine(suspect.user()));
        String effect = "To stop a leak, limit " + whom + " to " + PER_HOUR + " new producer IDs per hour on each"
                + " broker. That client's messages can then fail"
                + (DEFAULT_IDS.contains(name.name())
                        ? ", and so can those of other applications with this default ID"
                        : "")
                + (mode.allows(Capability.THROTTLE) ? "" : ". The quota holds only in mode enforce");
        return Optional.of(new Stop(effect, QuotaCommand.ENVIRONMENT + commands.of(account, PER_HOUR)));
    }
}
