package io.tollgate.kafka.hooks;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.lang.reflect.Modifier;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.dynamic.ClassFileLocator;
import org.apache.kafka.storage.internals.log.BatchMetadata;
import org.apache.kafka.storage.internals.log.ProducerStateEntry;
import org.apache.kafka.storage.internals.log.ProducerStateManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProducerStateHookTest {
    private final FeatureState features = new FeatureState(Hooks::of);

    /** The real Kafka, but one of its classes has a further field. */
    static ClassLoader kafkaWithField(Class<?> type, int modifiers) {
        byte[] code = new ByteBuddy()
                .redefine(type)
                .defineField("novelty", long.class, modifiers)
                .make()
                .getBytes();
        return new ClassLoader(type.getClassLoader()) {
            @Override
            public InputStream getResourceAsStream(String name) {
                return name.equals(type.getName().replace('.', '/') + ".class")
                        ? new ByteArrayInputStream(code)
                        : super.getResourceAsStream(name);
            }
        };
    }

    static byte[] hookedManager(FeatureState features, ClassLoader kafka) {
        byte[] code = ClassFileLocator.ForClassLoader.read(ProducerStateManager.class);
        return new HookTransformer(features)
                .transform(kafka, ProducerStateHook.MANAGER.replace('.', '/'), null, null, code);
    }

    /** The class has a further hook, which fits in any case. */
    private static boolean replacesMap(byte[] manager) {
        return new String(manager, StandardCharsets.ISO_8859_1).contains("SnapshotCallbacks");
    }

    @ParameterizedTest
    @ValueSource(classes = {ProducerStateEntry.class, BatchMetadata.class})
    void a_field_that_packing_would_lose_leaves_the_hook_out(Class<?> type) {
        ClassLoader kafka = kafkaWithField(type, Modifier.PRIVATE);
        assertFalse(replacesMap(hookedManager(features, kafka)));
        String why = features.lack(Feature.HEAP_BUDGET, kafka, Map.of());
        assertTrue(why.startsWith(type.getName() + " has the fields") && why.contains("novelty"), why);
    }

    @Test
    void a_new_constant_does_not() {
        assertTrue(replacesMap(hookedManager(features, kafkaWithField(ProducerStateEntry.class, Modifier.STATIC))));
    }
}
