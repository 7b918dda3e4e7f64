package io.tollgate.kafka.config;

/**
 * Whoever is charged for a new producer ID: a user, or the clients that share the quota of a client
 * ID.
 *
 * @param user null if the clients of all users share the account
 * @param clientId the {@link ClientName} of their quota, or null for a user's own account
 */
public record Account(String user, String clientId) {
    /** The beginning of the {@link #name} of each account that is not a user's own. */
    public static final String OF_CLIENTS = "client.id ";

    public static Account ofUser(String user) {
        return new Account(user, null);
    }

    public boolean isOfUser() {
        return clientId == null;
    }

    /** Returns the name under which JMX and the statistics list it among the users. */
    public String name() {
        return isOfUser() ? user : toString();
    }

    /** Returns the words with which the log names it. */
    @Override
    public String toString() {
        if (isOfUser()) {
            return "user " + user;
        }
        return OF_CLIENTS + clientId + (user == null ? "" : " of user " + user);
    }
}
