package io.tollgate.kafka.config;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The client ID in a quota's entity, in which {@code *} stands for any text. In a name with a
 * {@code *}, a backslash makes the next character plain text.
 *
 * @param parts the plain text before, between and after its wildcards
 */
public record ClientName(String name, List<String> parts) {
    /** Of two names that match one client ID, the first in this order applies. */
    static final Comparator<ClientName> MOST_SPECIFIC_FIRST = Comparator.comparing(ClientName::hasWildcard)
            .thenComparingInt(name -> -name.plainText().length())
            .thenComparing(ClientName::name);

    public static ClientName parse(String name) {
        if (name.indexOf('*') < 0) {
            return new ClientName(name, List.of(name));
        }
        List<String> parts = new ArrayList<>();
        StringBuilder part = new StringBuilder();
        for (int i = 0; i < name.length(); i++) {
            char c = name.charAt(i);
            if (c == '*') {
                parts.add(part.toString());
                part.setLength(0);
            } else {
                part.append(c == '\\' && i + 1 < name.length() ? name.charAt(++i) : c);
            }
        }
        parts.add(part.toString());
        return new ClientName(name, List.copyOf(parts));
    }

    /** Returns the name that has these plain texts, with a wildcard between each two. */
    public static ClientName of(List<String> parts) {
        String joined = String.join("*", parts);
        if (joined.indexOf('*') < 0) {
            return parse(joined);
        }
        return parse(String.join(
                "*",
                parts.stream()
                        .map(part -> part.replace("\\", "\\\\").replace("*", "\\*"))
                        .toList()));
    }

    public boolean hasWildcard() {
        return parts.size() > 1;
    }

    /** Returns the text that each matching client ID has, without the wildcards. */
    public String plainText() {
        return String.join("", parts);
    }

    /** Whether a client ID has this name. It never backtracks, so no ID can make it slow. */
    public boolean matches(String clientId) {
        String first = parts.get(0);
        if (!hasWildcard()) {
            return clientId.equals(first);
        }
        if (!clientId.startsWith(first)) {
            return false;
        }
        int end = first.length();
        for (String part : parts.subList(1, parts.size() - 1)) {
            int found = clientId.indexOf(part, end);
            if (found < 0) {
                return false;
            }
            end = found + part.length();
        }
        String last = parts.get(parts.size() - 1);
        return clientId.length() - last.length() >= end && clientId.endsWith(last);
    }
}
