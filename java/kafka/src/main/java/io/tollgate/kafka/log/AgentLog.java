package io.tollgate.kafka.log;

import java.math.BigDecimal;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.NOPLogger;

/**
 * Logs through slf4j into the broker's own log, or to standard error if there is no slf4j or it has
 * no provider. No method throws.
 *
 * <p>A message is always one line, even if it contains a user name with a line break.
 */
public final class AgentLog {
    private interface Sink {
        boolean showsInfo();

        void info(String line);

        void warn(String line);

        void error(String line, Throwable cause);
    }

    /** Begins each line that says why a broker runs without Tollgate. */
    private static final String DISABLED =
            "Tollgate is disabled, so producer ID quotas are not enforced on this broker: ";

    /** Only a line starts the logger. The program's main must get to configure it first. */
    private static final class Lazy {
        static final Sink SINK = sink();
    }

    private AgentLog() {}

    public static void info(String line) {
        try {
            Lazy.SINK.info(oneLine(line));
        } catch (Throwable ignored) {
            // There is no other place to log it.
        }
    }

    /**
     * A line by which operators see that the agent runs, or that their change has arrived. It is a
     * warning if the log hides INFO, as many Compose files make it do.
     */
    public static void notice(String line) {
        try {
            if (Lazy.SINK.showsInfo()) {
                Lazy.SINK.info(oneLine(line));
            } else {
                Lazy.SINK.warn(oneLine(line));
            }
        } catch (Throwable ignored) {
            // There is no other place to log it.
        }
    }

    public static void warn(String line) {
        try {
            Lazy.SINK.warn(oneLine(line));
        } catch (Throwable ignored) {
            // There is no other place to log it.
        }
    }

    /** The broker runs without Tollgate. */
    public static void disabled(String reason) {
        error(DISABLED + reason + ". Producer state can fill the heap", null);
    }

    /**
     * A value of the quota or the mode is wrong. Alerts match the line's start.
     *
     * @param heap what becomes of the heap
     */
    public static void withoutQuotas(String reason, String heap) {
        error(DISABLED + reason + ". " + heap + ". Correct the value, and restart the broker", null);
    }

    /** Only values of the heap's budget are wrong. Alerts match the line's start. */
    public static void withDefaults(String reason) {
        error(
                "Tollgate is disabled in part: it ignores " + reason
                        + ". The default takes its place, and all else goes on. Correct the value",
                null);
    }

    /** The broker runs with only those parts that are plain Java. Alerts match the line's start. */
    public static void withoutEngine(String reason, String whatGoesOn) {
        error(DISABLED + reason + ". " + whatGoesOn, null);
    }

    /** @param cause logged with its stack trace, or null */
    public static void error(String line, Throwable cause) {
        try {
            Lazy.SINK.error(oneLine(line), cause);
        } catch (Throwable ignored) {
            // There is no other place to log it.
        }
    }

    /**
     * Escapes control characters, line separators, and invisible characters, among them those that
     * change the reading direction: {@code \\n}, {@code \\u202e}. Otherwise a user could forge a
     * log line through its name.
     */
    public static String oneLine(String text) {
        if (text.chars().noneMatch(AgentLog::isHidden)) {
            return text;
        }
        StringBuilder line = new StringBuilder(text.length() + 16);
        text.chars().forEach(c -> {
            switch (c) {
                case '\n' -> line.append("\\n");
                case '\r' -> line.append("\\r");
                case '\t' -> line.append("\\t");
                default -> line.append(isHidden(c) ? String.format("\\u%04x", c) : Character.toString(c));
            }
        });
        return line.toString();
    }

    /** A number without an exponent, and without a fraction if it is whole. */
    public static String plain(double number) {
        return BigDecimal.valueOf(number).stripTrailingZeros().toPlainString();
    }

    private static boolean isHidden(int c) {
        return Character.isISOControl(c)
                || switch (Character.getType(c)) {
                    case Character.FORMAT, Character.LINE_SEPARATOR, Character.PARAGRAPH_SEPARATOR -> true;
                    default -> false;
                };
    }

    private static Sink sink() {
        try {
            Logger logger = LoggerFactory.getLogger("io.tollgate.kafka");
            return logger instanceof NOPLogger ? new StandardError() : new Slf4j(logger);
        } catch (Throwable e) {
            return new StandardError();
        }
    }

    private record Slf4j(Logger logger) implements Sink {
        @Override
        public boolean showsInfo() {
            return logger.isInfoEnabled();
        }

        @Override
        public void info(String line) {
            logger.info(line);
        }

        @Override
        public void warn(String line) {
            logger.warn(line);
        }

        @Override
        public void error(String line, Throwable cause) {
            logger.error(line, cause);
        }
    }

    private static final class StandardError implements Sink {
        @Override
        public boolean showsInfo() {
            return true;
        }

        @Override
        public void info(String line) {
            System.err.println(line);
        }

        @Override
        public void warn(String line) {
            System.err.println(line);
        }

        @Override
        public void error(String line, Throwable cause) {
            System.err.println(line);
            if (cause != null) {
                cause.printStackTrace();
            }
        }
    }
}
