package io.tollgate.kafka.status;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Hands out the arguments one by one, however people spell an option and its value. Each method
 * throws an IllegalArgumentException with a message for the user.
 */
final class Words {
    /** Web pages and chats turn two hyphens into a dash. */
    private static final Pattern OPTION = Pattern.compile("([-\\u2013\\u2014]+([^=]*))(?:=(.*))?", Pattern.DOTALL);

    private static final String YES = "(?i)true|yes|on";
    private static final String NO = "(?i)false|no|off";

    private final Deque<String> rest = new ArrayDeque<>();
    /** The latest option as it was typed, without its value. */
    private String option;
    /** What followed its equals sign, or null. */
    private String attached;

    Words(List<String> arguments) {
        arguments.forEach(argument -> rest.add(argument.replace('\u00a0', ' ').strip()));
    }

    boolean hasNext() {
        return !rest.isEmpty();
    }

    /** @return the next word's name in lower case and without dashes; null if it is no option */
    String nextOption() {
        Matcher matcher = OPTION.matcher(rest.element());
        attached = null;
        if (!matcher.matches()) {
            return null;
        }
        rest.remove();
        option = matcher.group(1);
        attached = matcher.group(3);
        return matcher.group(2).toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** The latest option, for a message. Its value may be a password. */
    String option() {
        return option;
    }

    /** A word that is no option. An empty one is most often a shell variable that is not set. */
    String plain() {
        if (rest.element().isEmpty()) {
            throw new IllegalArgumentException("an argument is empty");
        }
        return rest.remove();
    }

    String value() {
        boolean follows = attached == null && hasNext() && !rest.element().matches("--?[a-zA-Z].*");
        String value = follows ? rest.remove() : attached;
        if (value == null || value.isEmpty()) {
            throw new IllegalArgumentException(option + " needs a value");
        }
        return value;
    }

    /** For an option that needs no value, but may have true or false. */
    boolean isOn() {
        boolean hasValue = attached != null
                || hasNext() && (rest.element().matches(YES) || rest.element().matches(NO));
        String value = hasValue ? value() : "true";
        if (!value.matches(YES) && !value.matches(NO)) {
            throw new IllegalArgumentException(option + " must be true or false, not '" + value + "'");
        }
        return value.matches(YES);
    }
}
