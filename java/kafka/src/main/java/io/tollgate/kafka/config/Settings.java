package io.tollgate.kafka.config;

import io.tollgate.Limiter;
import io.tollgate.Tollgate;
import io.tollgate.TollgateConfig;
import io.tollgate.kafka.log.AgentLog;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;

/** The agent's settings, read from the broker's own properties. */
public final class Settings {
    /** Some settings are invalid. The message is one line with each one's name, value and range. */
    public static final class Refused extends Exception {
        private static final long serialVersionUID = 1L;

        Refused(String message) {
            super(message);
        }
    }

    /** Those of a broker that has none. */
    public static final Settings DEFAULTS = readLeniently(Map.of());

    private final Map<Setting, Object> values;
    /** Why each of them could not be used at the start. */
    private final Map<Setting, String> wrong;

    private final List<String> warnings;
    private final KafkaLimits kafka;

    private Settings(
            Map<Setting, Object> values, Map<Setting, String> wrong, List<String> warnings, KafkaLimits kafka) {
        this.values = values;
        this.wrong = wrong;
        this.warnings = warnings;
        this.kafka = kafka;
    }

    /**
     * The settings after a change while the broker runs.
     *
     * @param ignored why each setting keeps its old value, by its name
     */
    public record Change(Settings settings, Map<String, String> ignored) {}

    /** @param properties the broker's properties as they were given; other names are ignored */
    public static Settings read(Map<String, ?> properties) throws Refused {
        Settings settings = readLeniently(properties);
        if (!settings.wrong.isEmpty()) {
            throw new Refused(settings.whatIsWrong());
        }
        return settings;
    }

    /**
     * The same for a broker, which has to start in any case. A wrong value gets its default. The
     * exception is the mode: whoever wrote one may have meant to refuse nobody. It counts as pack,
     * which loses nothing, so that a typing error does not take the protection away.
     */
    public static Settings readLeniently(Map<String, ?> properties) {
        Map<Setting, Object> values = new EnumMap<>(Setting.class);
        Map<Setting, String> wrong = new EnumMap<>(Setting.class);
        for (Setting setting : Setting.values()) {
            try {
                values.put(setting, valueOf(setting, properties));
            } catch (Refused e) {
                wrong.put(setting, e.getMessage());
                values.put(setting, setting == Setting.MODE ? Mode.PACK : defaultOf(setting));
            }
        }
        return new Settings(values, wrong, unknown(properties), KafkaLimits.read(properties));
    }

    private static Object defaultOf(Setting setting) {
        return setting.byDefault == null ? null : setting.parse(setting.byDefault);
    }

    /** These settings after {@link #engine} has refused them: it gets the default room. */
    public Settings withRefusedEngine(Refused why) {
        Map<Setting, Object> next = new EnumMap<>(values);
        next.put(Setting.MAX_USERS, defaultOf(Setting.MAX_USERS));
        next.put(Setting.MAX_MEMORY, defaultOf(Setting.MAX_MEMORY));
        Map<Setting, String> reasons = new EnumMap<>(wrong);
        reasons.put(Setting.MAX_USERS, why.getMessage());
        return new Settings(next, reasons, warnings, kafka);
    }

    /** One line with the name, value and range of each wrong setting. Empty if there is none. */
    public String whatIsWrong() {
        return String.join("; ", wrong.values());
    }

    /**
     * False if a wrong value leaves open what the quotas should be, or whether they should hold.
     */
    public boolean hasQuotas() {
        return wrong.keySet().stream().allMatch(Setting::isOfHeap);
    }

    /** Whether the heap's budget uses a default in place of a wrong value of its own. */
    public boolean hasWrongHeapValue() {
        return wrong.keySet().stream().anyMatch(Setting::isOfHeap);
    }

    /** @return null if the setting is unset and has no default */
    private static Object valueOf(Setting setting, Map<String, ?> properties) throws Refused {
        Object given = properties.get(setting.key);
        String text = given == null ? setting.byDefault : given.toString().strip();
        if (text == null) {
            return null;
        }
        Object value = setting.parse(text);
        if (value == null) {
            throw new Refused(setting.key + " = " + text + ": must be " + setting.range());
        }
        return value;
    }

    /**
     * Takes each value that is valid and may change while the broker runs. No other one stands in
     * its way, because the mode is the switch for an emergency.
     */
    public Change change(Map<String, ?> properties) {
        Map<Setting, Object> next = new EnumMap<>(values);
        Map<String, String> ignored = new TreeMap<>();
        for (Setting setting : Setting.values()) {
            try {
                Object value = valueOf(setting, properties);
                if (setting.isDynamic()) {
                    next.put(setting, value);
                } else if (!Objects.equals(value, values.get(setting))) {
                    ignored.put(
                            setting.key,
                            setting.key + " cannot be changed while the broker runs. Set it in server.properties, and"
                                    + " restart");
                }
            } catch (Refused e) {
                // The start has reported what was wrong then.
                if (!e.getMessage().equals(wrong.get(setting))) {
                    ignored.put(setting.key, e.getMessage());
                }
            }
        }
        return new Change(new Settings(next, wrong, warnings, KafkaLimits.read(properties)), ignored);
    }

    public Mode mode() {
        return (Mode) values.get(Setting.MODE);
    }

    public Source source() {
        return (Source) values.get(Setting.SOURCE);
    }

    public KafkaLimits kafka() {
        return kafka;
    }

    /** The delay between two clean-ups. */
    public long sweepMs() {
        Long given = (Long) values.get(Setting.SWEEP);
        return given != null ? given : Math.max(1, windowMs() / whole(Setting.LAYERS));
    }

    public int maxUsers() {
        return (int) whole(Setting.MAX_USERS);
    }

    /** The quota per hour of users without another one, or null. */
    Double defaultRate() {
        return hasQuotas() ? (Double) values.get(Setting.RATE) : null;
    }

    public double burst() {
        return decimal(Setting.BURST);
    }

    /** A line for each unknown name with the agent's prefix. Such a name has no effect. */
    public List<String> warnings() {
        return warnings;
    }

    /**
     * Creates an engine with these settings. Its times must come from {@link Clock}.
     *
     * @throws Refused if the memory is too small for the number of users
     * @throws io.tollgate.TollgateNativeException if the native library cannot be used
     */
    public Tollgate engine() throws Refused {
        return engine(engineConfig());
    }

    /** The same with a seed, which no client may know. */
    public Tollgate engine(long seed) throws Refused {
        return engine(engineConfig().seed(seed));
    }

    /** Returns the settings that all of the broker's engines with quotas have in common. */
    public TollgateConfig.Builder engineConfig() {
        return TollgateConfig.builder()
                .monotonicClock(true)
                .windowMs(windowMs())
                .layers((int) whole(Setting.LAYERS))
                .falsePositiveRate(falsePositiveRate())
                .maxThrottleMs((int) whole(Setting.MAX_THROTTLE))
                .limiter(limiter());
    }

    private Tollgate engine(TollgateConfig.Builder builder) throws Refused {
        builder.maxPrincipals(maxUsers()).maxMemoryBytes(whole(Setting.MAX_MEMORY));
        if (defaultRate() != null) {
            builder.defaultQuota(defaultRate(), burst());
        }
        try {
            return Tollgate.create(builder.build());
        } catch (IllegalArgumentException e) {
            throw new Refused(e.getMessage()
                    .replace("max_principals", Setting.MAX_USERS.key)
                    .replace("max_memory_bytes", Setting.MAX_MEMORY.key));
        }
    }

    /** For the log line at the start of the broker. */
    @Override
    public String toString() {
        String rate = defaultRate() != null
                ? "default quota " + AgentLog.plain(defaultRate()) + " new producer IDs per hour for each user"
                : "no default quota";
        String unusual = limiter() == Limiter.TOKEN_BUCKET ? "" : ", limiter " + Setting.word(limiter());
        unusual += whole(Setting.MAX_DELAY) == 0
                ? ""
                : ", requests wait up to " + whole(Setting.MAX_DELAY) + " ms for a token";
        return "mode " + mode().word() + ", " + rate + unusual + ", window " + whole(Setting.WINDOW) + " s in "
                + whole(Setting.LAYERS) + " layers";
    }

    Limiter limiter() {
        return (Limiter) values.get(Setting.LIMITER);
    }

    /** Returns the share of new producer IDs that may pass as known. */
    public double falsePositiveRate() {
        return decimal(Setting.FALSE_POSITIVE_RATE);
    }

    /** Returns the window of the quotas, in milliseconds. */
    public long windowMs() {
        return whole(Setting.WINDOW) * 1_000;
    }

    /** The value of a setting that is a whole number and has a default. */
    public long whole(Setting setting) {
        return (Long) values.get(setting);
    }

    /** The same for a number with a fraction. */
    public double decimal(Setting setting) {
        return (Double) values.get(setting);
    }

    private static List<String> unknown(Map<String, ?> properties) {
        List<String> warnings = new ArrayList<>();
        for (String key : new TreeSet<>(properties.keySet())) {
            if (key.startsWith(Setting.PREFIX) && !nearest(key).equals(key)) {
                warnings.add("Tollgate ignores the unknown setting " + key + ". Did you mean " + nearest(key) + "?");
            }
        }
        return warnings;
    }

    private static String nearest(String key) {
        return Arrays.stream(Setting.values())
                .map(setting -> setting.key)
                .min(Comparator.comparingInt(name -> editDistance(key, name)))
                .orElseThrow();
    }

    /** The Levenshtein distance. */
    private static int editDistance(String a, String b) {
        int[] row = new int[b.length() + 1];
        for (int j = 0; j <= b.length(); j++) {
            row[j] = j;
        }
        for (int i = 1; i <= a.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= b.length(); j++) {
                int replaced = diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.min(replaced, 1 + Math.min(row[j], row[j - 1]));
            }
        }
        return row[b.length()];
    }
}
