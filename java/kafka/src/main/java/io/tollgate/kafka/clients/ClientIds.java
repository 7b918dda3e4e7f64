package io.tollgate.kafka.clients;

import io.tollgate.kafka.config.Wildcard;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Splits a client ID into its plain texts, and the <i>parts</i> that look generated. One ID does
 * not show whether such a part ever varies: {@code https} looks like the suffix of a pod.
 */
final class ClientIds {
    /** The kinds that no other looks like, in the order of their groups in {@link #PART}. */
    private static final List<Wildcard> DISTINCT = List.of(Wildcard.UUID, Wildcard.POD, Wildcard.IP);

    private static final Pattern PART =
            Pattern.compile("(?=\\p{Alnum})(?:(%s)|(?<!\\p{Alnum})(?:(%s)|(%s)|%s|%s)(?!\\p{Alnum})|%s)"
                    .formatted(
                            Wildcard.UUID.regex,
                            Wildcard.POD.regex,
                            Wildcard.IP.regex,
                            Wildcard.SUFFIX.regex,
                            Wildcard.HEX.regex,
                            Wildcard.NUMBER.regex));
    private static final Pattern FIRST_WORD = Pattern.compile("\\p{L}++[-_.:/ ]");

    private record Shaped(String id, String shape) {}

    /** The latest result of {@link #shapeOf}, because a refusal asks for it several times. */
    private static volatile Shaped latest = new Shaped("", "");

    private ClientIds() {}

    /** Returns the <i>shape</i> of an ID: what all IDs share that differ only in their parts. */
    static String shapeOf(String id) {
        Shaped cached = latest;
        if (!cached.id.equals(id)) {
            cached = new Shaped(id, PART.matcher(id).replaceAll(ClientIds::mark));
            latest = cached;
        }
        return cached.shape;
    }

    /** A suffix or a hash can have only digits, so those have the same mark as a number. */
    private static String mark(MatchResult part) {
        for (int group = 1; group <= DISTINCT.size(); group++) {
            if (part.start(group) >= 0) {
                return DISTINCT.get(group - 1).symbol;
            }
        }
        return "#";
    }

    static List<String> partsOf(String id) {
        return PART.matcher(id).results().map(MatchResult::group).toList();
    }

    /** Returns the plain texts before, between and after the parts. */
    static List<String> textsOf(String id) {
        return List.of(PART.split(id, -1));
    }

    /** Returns the ID's first word with the separator after it, or "" if it has no such word. */
    static String firstWordOf(String id) {
        var word = FIRST_WORD.matcher(id);
        return word.lookingAt() ? word.group() : "";
    }
}
