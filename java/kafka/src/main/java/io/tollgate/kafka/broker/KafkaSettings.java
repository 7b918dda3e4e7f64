package io.tollgate.kafka.broker;

import io.tollgate.kafka.config.KafkaLimits;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.log.AgentLog;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import kafka.server.KafkaApis;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.Reconfigurable;
import org.apache.kafka.common.config.ConfigException;

/** Hears of the settings that an operator changes with kafka-configs, as Kafka's own plugins do. */
public final class KafkaSettings implements Reconfigurable {
    private final KafkaConfig config;
    private final Consumer<Settings> changed;
    /** Kafka makes one change at a time. */
    private volatile Settings inForce;

    private KafkaSettings(KafkaConfig config, Settings atStart, Consumer<Settings> changed) {
        this.config = config;
        this.inForce = atStart;
        this.changed = changed;
    }

    /** @param config a broker's KafkaConfig */
    public static Map<String, ?> properties(Object config) {
        return ((KafkaConfig) config).originals();
    }

    static void listen(KafkaApis apis, Settings atStart, Consumer<Settings> changed) {
        apis.config().addReconfigurable(new KafkaSettings(apis.config(), atStart, changed));
    }

    @Override
    public Set<String> reconfigurableConfigs() {
        Stream<String> own = Arrays.stream(Setting.values()).map(setting -> setting.key);
        return Stream.concat(own, KafkaLimits.DYNAMIC.stream()).collect(Collectors.toSet());
    }

    /**
     * Refuses only what this change sets. A controller, or a broker without the agent, stores
     * anything, and that must not block other changes.
     *
     * <p>Kafka also calls this when it applies what is stored. If it threw then, the broker would
     * ignore all of its dynamic settings, not only the agent's.
     */
    @Override
    public void validateReconfiguration(Map<String, ?> properties) {
        if (StackWalker.getInstance()
                .walk(calls -> calls.noneMatch(call -> call.getMethodName().equals("validate")))) {
            return;
        }
        Map<String, ?> stored = config.originals();
        inForce.change(properties).ignored().forEach((key, reason) -> {
            Object given = properties.get(key);
            if (given != null && !given.toString().equals(String.valueOf(stored.get(key)))) {
                throw new ConfigException(reason);
            }
        });
    }

    @Override
    public void reconfigure(Map<String, ?> properties) {
        try {
            Settings.Change change = inForce.change(properties);
            for (String reason : change.ignored().values()) {
                AgentLog.warn("Tollgate ignores a change of its settings: " + reason + ". The other settings apply");
            }
            inForce = change.settings();
            changed.accept(inForce);
        } catch (Throwable e) {
            AgentLog.error("Tollgate could not apply a change of its settings. Please report this error", e);
        }
    }

    @Override
    public void configure(Map<String, ?> properties) {
        // Kafka calls this only for plugins that it creates itself.
    }
}
