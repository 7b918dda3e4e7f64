package io.tollgate.kafka.clients;

import io.tollgate.kafka.broker.Client;
import java.net.InetAddress;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Where a producer comes from. The texts that a client chooses are cut, which bounds its memory.
 *
 * @param id the {@code client.id}
 * @param shape see {@link ClientIds#shapeOf}
 * @param library the name and version of the client's library, or "" if it does not send them
 * @param topic the first topic that the producer wrote to, or "" if this broker has seen none
 */
public record Origin(
        String user,
        String id,
        String shape,
        String library,
        InetAddress address,
        String topic,
        boolean isTransactional) {
    /** The most characters of an ID that are kept. A client may send 32 kB. */
    static final int MAX_ID = 250;

    private static final int MAX_LIBRARY = 40;
    private static final String CUT = "…";
    private static final Pattern NOT_OF_A_LIBRARY = Pattern.compile("[^-\\w.…]");
    /** The estimated heap bytes of an origin, without the characters of its texts. */
    private static final int OWN_BYTES = 320;

    private record Cached(Client client, Origin origin) {}

    /** The latest result of {@link #of}, because a flood often has one client. Null at first. */
    private static volatile Cached latest;

    public static Origin of(String user, Client client) {
        Cached cached = latest;
        if (cached == null || !cached.client.equals(client) || !cached.origin.user.equals(user)) {
            cached = new Cached(client, read(user, client));
            latest = cached;
        }
        return cached.origin;
    }

    private static Origin read(String user, Client client) {
        String id = cut(client.id(), MAX_ID);
        String library = client.software().equals(Client.UNKNOWN)
                ? ""
                : plain(client.software()) + " " + plain(client.version());
        String topic = client.topic() == null ? "" : client.topic();
        return new Origin(user, id, ClientIds.shapeOf(id), library, client.address(), topic, client.isTransactional());
    }

    /** Returns what the IDs of all instances of a client's application have in common. */
    public static String shapeOf(Client client) {
        return ClientIds.shapeOf(cut(client.id(), MAX_ID));
    }

    /** A library stands outside of quotes, so it must not look like the text around it. */
    private static String plain(String word) {
        return NOT_OF_A_LIBRARY.matcher(cut(word, MAX_LIBRARY)).replaceAll("?");
    }

    private static String cut(String text, int length) {
        if (text.length() <= length) {
            return text;
        }
        boolean splitsPair = Character.isHighSurrogate(text.charAt(length - 2));
        return text.substring(0, splitsPair ? length - 2 : length - 1) + CUT;
    }

    /** Whether {@link #id} is the client's whole ID. */
    public boolean hasWholeId() {
        return id.length() < MAX_ID - 1 || !id.endsWith(CUT);
    }

    String firstWord() {
        return ClientIds.firstWordOf(id);
    }

    /** Whether both use the same library for the same topic, and so may be one application. */
    boolean isLike(Origin other) {
        return library.equals(other.library) && topic.equals(other.topic) && isTransactional == other.isTransactional;
    }

    long bytes() {
        long characters = user.length() + id.length() + shape.length() + library.length() + topic.length();
        return OWN_BYTES + characters * Character.BYTES;
    }

    /** Returns the client's address, ID and library, as the log names them. */
    @Override
    public String toString() {
        return Phrases.clients(List.of(this), id);
    }
}
