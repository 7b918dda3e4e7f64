package io.tollgate.kafka.status;

/** Clients choose their names, so only printable ASCII reaches the terminal. */
final class Ascii {
    private Ascii() {}

    /** Writes each other character as JSON does, with four hexadecimal digits. */
    static String escape(String text) {
        StringBuilder escaped = new StringBuilder();
        for (char c : text.toCharArray()) {
            if (c >= ' ' && c <= '~') {
                escaped.append(c);
            } else {
                escaped.append(String.format("\\u%04x", (int) c));
            }
        }
        return escaped.toString();
    }
}
