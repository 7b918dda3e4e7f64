package io.tollgate.kafka.report;

import io.tollgate.kafka.clients.Leak;
import io.tollgate.kafka.config.Account;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.ClientName;
import io.tollgate.kafka.config.CurrentMode;
import io.tollgate.kafka.config.LiveQuotas;
import java.util.List;
import java.util.Optional;

/** Advises the quota that stops one leak, and spares all clients with other IDs. */
public record StopAdvice(CurrentMode mode, LiveQuotas quotas, QuotaCommand commands) {
    /**
     * The advice for one leak. Each of its two parts is one line.
     *
     * @param text what the command does and whom it hits, or why there is none
     * @param command null if there is none
     */
    record Stop(String text, String command) {}

    /** Returns the JMX attribute: the text for the first leak, and in a second line any command. */
    public String describe(List<Leak> leaks) {
        if (leaks.isEmpty()) {
            return "";
        }
        Stop stop = of(leaks.get(0));
        long further =
                leaks.stream().skip(1).filter(leak -> !leak.isHeld(quotas)).count();
        return stop.text + "."
                + (further == 0 ? "" : " Further leaks: " + further + ". Search the log for 'Tollgate sees a flood'.")
                + (stop.command == null ? "" : "\n" + stop.command);
    }

    Stop of(Leak leak) {
        String inMode = mode.allows(Capability.THROTTLE) ? "" : ". A quota holds only in mode enforce";
        if (leak.isHeld(quotas) && !leak.example().isTransactional()) {
            return new Stop("A quota already limits it. Keep that quota until the client is fixed" + inMode, null);
        }
        Optional<String> obstacle = obstacle(leak);
        if (obstacle.isPresent()) {
            return new Stop("There is no command to stop it, because " + obstacle.get(), null);
        }
        String text = "To stop a leak, limit " + leak.title() + " to " + Leak.STOP_PER_HOUR
                + " new producer IDs per hour on each broker. That client's messages can then fail" + inMode
                + ". All applications with this ID share the quota, so check that it is no library's default"
                + (leak.others().isEmpty() ? "" : ". It would also hit " + leak.others())
                + commands.login();
        return new Stop(text, QuotaCommand.ENVIRONMENT + commands.of(accountOf(leak), Leak.STOP_PER_HOUR));
    }

    private static Account accountOf(Leak leak) {
        return new Account(leak.user(), leak.name().name());
    }

    /** Returns why no quota can stop just this leak, and what to do instead. */
    private Optional<String> obstacle(Leak leak) {
        String instead = ". Stop the application instead";
        ClientName name = leak.name();
        if (leak.example().isTransactional()) {
            return Optional.of("a quota only delays transactional producers" + instead);
        }
        if (name == null) {
            return Optional.of("its client IDs have random letters, which only a star matches" + instead
                    + ", or limit that name if no other client has it (docs/quotas.md)");
        }
        if (!isTelling(name)) {
            return Optional.of("its client ID has no word that tells it from other applications" + instead);
        }
        if (!leak.example().hasWholeId() || !QuotaCommand.canName(accountOf(leak))) {
            return Optional.of("kafka-configs cannot name its user or client ID" + instead);
        }
        if (!quotas.isAvailable()) {
            return Optional.of("this broker cannot hear of " + LiveQuotas.KEY + instead);
        }
        if (!quotas.wouldApply(
                accountOf(leak), leak.example().user(), leak.example().id())) {
            return Optional.of("another " + LiveQuotas.KEY + " would come first (docs/quotas.md). Lower that one, or"
                    + " stop the application");
        }
        return Optional.empty();
    }

    private static boolean isTelling(ClientName name) {
        return name.hasWildcard()
                ? name.plainText().codePoints().anyMatch(Character::isLetter)
                : !name.plainText().isBlank();
    }
}
