package io.tollgate.kafka.config;

import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The quotas whose entity names a client ID. {@link LiveQuotas} puts them in order with those of
 * users. Not thread-safe.
 */
public final class ClientQuotas {
    /**
     * The user in a quota's entity.
     *
     * @param name the user's name, or null if the entity has no named user
     * @param isDefault whether the entity has the default user, which gives each user its own quota
     */
    public record Users(String name, boolean isDefault) {
        public static final Users EACH = new Users(null, true);
        /** The entity has no user, so all users share the quota. */
        public static final Users ALL = new Users(null, false);

        /** Returns one user, or {@link #ALL} for null. */
        public static Users named(String name) {
            return new Users(name, false);
        }

        /** Returns the words with which the log names these users' clients. */
        String describe(String clientId) {
            return new Account(name, clientId) + (isDefault ? " of each user" : "");
        }
    }

    /** The quotas per hour, with the name that wins first. No inner map is empty. */
    private final Map<Users, SortedMap<ClientName, Double>> quotas = new HashMap<>();

    /**
     * Sets a quota, and returns the one that it replaces, or null.
     *
     * @param perHour null removes the quota
     */
    Double set(Users users, String clientId, Double perHour) {
        SortedMap<ClientName, Double> ofUsers =
                quotas.computeIfAbsent(users, none -> new TreeMap<>(ClientName.MOST_SPECIFIC_FIRST));
        ClientName name = ClientName.parse(clientId);
        Double before = perHour == null ? ofUsers.remove(name) : ofUsers.put(name, perHour);
        if (ofUsers.isEmpty()) {
            quotas.remove(users);
        }
        return before;
    }

    /** Returns the quota per hour that has exactly this name, or null. */
    Double get(Users users, String name) {
        SortedMap<ClientName, Double> ofUsers = quotas.get(users);
        if (ofUsers != null) {
            for (Map.Entry<ClientName, Double> quota : ofUsers.entrySet()) {
                if (quota.getKey().name().equals(name)) {
                    return quota.getValue();
                }
            }
        }
        return null;
    }

    /** Returns the name of these users' quota for a client ID, or null if they have none. */
    String nameFor(Users users, String clientId) {
        SortedMap<ClientName, Double> ofUsers = quotas.get(users);
        if (ofUsers != null) {
            for (ClientName name : ofUsers.keySet()) {
                if (name.matches(clientId)) {
                    return name.name();
                }
            }
        }
        return null;
    }

    boolean hasAnyOf(Users users) {
        return quotas.containsKey(users);
    }

    boolean isEmpty() {
        return quotas.isEmpty();
    }

    void clear() {
        quotas.clear();
    }
}
