package io.tollgate.kafka.report;

import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.log.AgentLog;
import java.util.regex.Pattern;

/**
 * Clients that count as one application in the log, whatever their addresses are. They have the
 * same library, and their IDs differ only in numbers, UUIDs and the generated parts of a pod's
 * name.
 *
 * @param idPattern their client.id, with {@code *} for those parts
 * @param library the name and version of their library; empty if it does not send them
 */
public record ClientGroup(String idPattern, String library) {
    static final int TEXT = 80;
    /** The end of a text that was longer than {@value #TEXT} characters. */
    static final String CUT = "…";

    static final ClientGroup ANY = new ClientGroup("*", "");

    private static final String UUID = "\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}";
    private static final String CUT_UUID = "\\p{XDigit}{8}-[-\\p{XDigit}]*+(?=…)";
    private static final String CUT_WORD = "(?<!\\p{Alnum})\\p{Alnum}++(?=…)";
    /** Kubernetes generates names from these characters, so that they spell no word. */
    private static final String POD = "(?<!\\p{Alnum})[bcdfghj-np-tv-xz24-9]{5,}+(?!\\p{Alnum})";

    private static final String HEXADECIMAL = "(?<!\\p{Alpha})(?=[a-fA-F]*+\\d)\\p{XDigit}{8,}";
    private static final Pattern VARIABLE =
            Pattern.compile(String.join("|", UUID, CUT_UUID, CUT_WORD, POD, HEXADECIMAL, "\\d+"));
    private static final Pattern SEVERAL_STARS = Pattern.compile("\\*([-_.:]?\\*)+");
    private static final Pattern NOT_OF_A_LIBRARY = Pattern.compile("[^-\\w.…]");

    static ClientGroup of(Client client) {
        String pattern = VARIABLE.matcher(idOf(client)).replaceAll("*");
        return new ClientGroup(SEVERAL_STARS.matcher(pattern).replaceAll("*"), libraryOf(client));
    }

    private static String libraryOf(Client client) {
        if (client.software().equals(Client.UNKNOWN)) {
            return "";
        }
        return cut(plain(client.software()) + " " + plain(client.version()));
    }

    /** A library stands outside of quotes, so it must not look like the text around it. */
    private static String plain(String word) {
        return NOT_OF_A_LIBRARY.matcher(cut(word)).replaceAll("?");
    }

    /** The wider group of all IDs that begin with the same word. */
    ClientGroup byFirstWord() {
        int end = 0;
        while (end < idPattern.length() && Character.isLetter(idPattern.codePointAt(end))) {
            end = idPattern.offsetByCodePoints(end, 1);
        }
        return new ClientGroup(idPattern.substring(0, end) + "*", library);
    }

    /** A single client, as the log names it. */
    public static String nameOf(Client client) {
        return of(client).name(client.address().getHostAddress(), idOf(client));
    }

    /** Cut, because a client may send 32 kB. */
    static String idOf(Client client) {
        return cut(client.id());
    }

    /** @param id the pattern, or the ID that all of the group's clients have */
    String name(String addresses, String id) {
        return addresses + " client.id " + quote(id) + (library.isEmpty() ? "" : " (" + library + ")");
    }

    static String quote(String id) {
        return '"' + AgentLog.oneLine(id.replace("\\", "\\\\").replace("\"", "\\\"")) + '"';
    }

    private static String cut(String text) {
        if (text.length() <= TEXT) {
            return text;
        }
        boolean splitsPair = Character.isHighSurrogate(text.charAt(TEXT - 2));
        return text.substring(0, splitsPair ? TEXT - 2 : TEXT - 1) + CUT;
    }

    static boolean isCut(String text) {
        return text.length() >= TEXT - 1 && text.endsWith(CUT);
    }
}
