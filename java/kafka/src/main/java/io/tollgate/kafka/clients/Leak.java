package io.tollgate.kafka.clients;

import io.tollgate.kafka.config.Account;
import io.tollgate.kafka.config.ClientName;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.log.AgentLog;

/**
 * The verdict that an application leaks producers.
 *
 * @param user its user, or null if it has many
 * @param name the name that matches its client IDs, or null if they have random letters
 * @param example one of its producers. No quota holds that one, unless quotas hold nearly all
 * @param topic the topic that most of its producers wrote to first, or ""
 * @param clients its addresses, client ID and library, as the log names them
 * @param extent how many producers it has abandoned in what time, as a phrase
 * @param others the other clients that the broker has lately seen with that name, as a phrase, or
 *     ""
 */
public record Leak(
        String user, ClientName name, Origin example, String topic, String clients, String extent, String others) {
    /** The quota that stops a leak: enough for most applications' restarts. */
    public static final int STOP_PER_HOUR = 100;

    /** Whether a quota that is low enough holds its producers. */
    public boolean isHeld(LiveQuotas quotas) {
        return isHeld(quotas, example, user == null);
    }

    /** A quota for each user does not hold a leak that has many users. */
    static boolean isHeld(LiveQuotas quotas, Origin origin, boolean hasManyUsers) {
        Account account = quotas.accountOf(origin.user(), origin.id());
        return quotas.of(account).perHour() <= STOP_PER_HOUR && (!hasManyUsers || account.user() == null);
    }

    /** Returns its client ID for people. A star stands for random letters. */
    static String idOf(ClientName name, Origin example) {
        return name == null ? example.firstWord() + "*" : name.name();
    }

    /** Returns its client ID for a metric's label, which is never empty. */
    public String label() {
        return idOf(name, example).isEmpty() ? "\"\"" : idOf(name, example);
    }

    /** Returns its user, client ID and topic for a metric, with tabs between them. */
    public String source() {
        return AgentLog.oneLine(user == null ? "" : user) + "\t" + AgentLog.oneLine(label()) + "\t" + topic;
    }

    /** Returns its user and client ID, which are the same for as long as it is the same leak. */
    public String title() {
        return "client.id " + Phrases.quote(idOf(name, example)) + " of " + whose();
    }

    /** Returns its user and its clients. */
    public String describe() {
        return whose() + ", at " + clients;
    }

    private String whose() {
        return user == null ? "several users" : "user " + AgentLog.oneLine(user);
    }
}
