package io.tollgate.kafka.config;

import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The client ID in a quota's entity. In it, {@code *} stands for any text, and a {@link Wildcard}
 * for one kind of text. In a name with either, a backslash makes the next character plain text.
 */
public final class ClientName {
    /** Of two names that match one client ID, the first in this order applies. */
    static final Comparator<ClientName> MOST_SPECIFIC_FIRST = Comparator.comparing(ClientName::hasWildcard)
            .thenComparingInt(name -> -name.plainText.length())
            .thenComparingInt(name -> name.stars)
            .thenComparing(ClientName::name);

    private static final String STAR = "*";
    private static final Pattern SPECIAL = Pattern.compile(
            Stream.concat(Stream.of(STAR), Stream.of(Wildcard.values()).map(wildcard -> wildcard.symbol))
                    .map(Pattern::quote)
                    .collect(Collectors.joining("|")));
    private static final Pattern TOKEN = Pattern.compile(SPECIAL + "|\\\\?(.)", Pattern.DOTALL);

    private final String name;
    private final String plainText;
    private final int stars;
    /** Null if the name matches only its {@link #plainText}. */
    private final Pattern pattern;

    private ClientName(String name, String plainText, int stars, Pattern pattern) {
        this.name = name;
        this.plainText = plainText;
        this.stars = stars;
        this.pattern = pattern;
    }

    public static ClientName parse(String name) {
        if (!SPECIAL.matcher(name).find()) {
            return new ClientName(name, name, 0, null);
        }
        StringBuilder plainText = new StringBuilder();
        StringBuilder regex = new StringBuilder("(?>");
        int stars = 0;
        boolean hasWildcard = false;
        for (Matcher token = TOKEN.matcher(name); token.find(); ) {
            String character = token.group(1);
            hasWildcard |= character == null;
            if (character != null) {
                plainText.append(character);
                regex.append(String.format("\\x{%x}", character.codePointAt(0)));
            } else if (token.group().equals(STAR)) {
                stars++;
                // Each part between two stars takes its first match, and never gives that back.
                regex.append(")(?>.*?");
            } else {
                regex.append("(?>").append(wildcardOf(token.group()).regex).append(')');
            }
        }
        Pattern pattern = hasWildcard ? Pattern.compile(regex + "\\z)", Pattern.DOTALL) : null;
        return new ClientName(name, plainText.toString(), stars, pattern);
    }

    private static Wildcard wildcardOf(String symbol) {
        return Stream.of(Wildcard.values())
                .filter(wildcard -> wildcard.symbol.equals(symbol))
                .findFirst()
                .orElseThrow();
    }

    /** Returns the name that has these plain texts, with the next wildcard between each two. */
    public static ClientName of(List<String> texts, List<Wildcard> wildcards) {
        if (wildcards.isEmpty() && !SPECIAL.matcher(texts.get(0)).find()) {
            return parse(texts.get(0));
        }
        StringBuilder name = new StringBuilder(escape(texts.get(0)));
        for (int i = 0; i < wildcards.size(); i++) {
            name.append(wildcards.get(i).symbol).append(escape(texts.get(i + 1)));
        }
        return parse(name.toString());
    }

    private static String escape(String text) {
        return SPECIAL.matcher(text.replace("\\", "\\\\")).replaceAll("\\\\$0");
    }

    /** Returns the name as it stands in the quota's entity. */
    public String name() {
        return name;
    }

    public boolean hasWildcard() {
        return pattern != null;
    }

    /** Returns the text that each matching client ID has, without the wildcards. */
    public String plainText() {
        return plainText;
    }

    /** Whether a client ID has this name. The time grows only linearly with the ID's length. */
    public boolean matches(String clientId) {
        return pattern == null
                ? clientId.equals(plainText)
                : pattern.matcher(clientId).matches();
    }
}
