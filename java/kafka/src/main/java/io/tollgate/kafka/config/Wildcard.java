package io.tollgate.kafka.config;

import java.util.regex.Pattern;

/**
 * A kind of text that a library or a platform generates in a client ID. In the name of a quota, its
 * {@link #symbol} matches only text of that kind. Of two kinds that match the same texts, the
 * earlier one matches fewer others.
 */
public enum Wildcard {
    /** A counter, a process ID or a time. */
    NUMBER("{number}", "\\d{1,20}"),
    /** The end of a name that Kubernetes has generated. Its alphabet has no vowels. */
    SUFFIX("{suffix}", "[bcdfghj-np-tv-xz24-9]{5}"),
    /** The ID of a container or a cloud machine, or a hash. */
    HEX("{hex}", "\\p{XDigit}{8,64}"),
    UUID("{uuid}", "\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12}"),
    /** An IPv4 address, also with dashes, as in the name of a cloud machine. */
    IP("{ip}", "\\d{1,3}(?:[-.]\\d{1,3}){3}"),
    /** The end of a pod's name: its Deployment's hash or its CronJob's minute, and a suffix. */
    POD("{pod}", "(?:[4-9bcdf]{6,10}|\\d{8})-" + SUFFIX.regex);

    public final String symbol;
    /** Its length is bounded, so no client ID can make it slow. */
    public final String regex;

    private final Pattern pattern;

    Wildcard(String symbol, String regex) {
        this.symbol = symbol;
        this.regex = regex;
        this.pattern = Pattern.compile(regex);
    }

    public boolean matches(String text) {
        return pattern.matcher(text).matches();
    }
}
