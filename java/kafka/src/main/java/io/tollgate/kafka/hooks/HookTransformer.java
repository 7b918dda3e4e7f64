package io.tollgate.kafka.hooks;

import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.security.ProtectionDomain;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import net.bytebuddy.asm.AsmVisitorWrapper;

/**
 * Applies the hooks of each {@link Feature} when their classes are loaded, and changes no other
 * class. It stays registered: a JVM may load one of these classes and never another, and another
 * tool may change them later.
 */
public final class HookTransformer implements ClassFileTransformer {
    private record Row(Feature feature, Hook hook) {}

    /**
     * Only a server loads classes with these names. One of them is likely to keep its name in a
     * Kafka that has renamed or moved all owners, and in which no hook would say anything.
     */
    private static final List<String> OF_SERVERS = List.of(
            "/KafkaApis", "/BrokerServer", "/KafkaRaftServer", "/ReplicaManager", "/ClientQuotaMetadataManager");

    private final FeatureState features;
    private final List<Row> rows;
    /** With slashes, as the JVM names a class. */
    private final Set<String> owners;

    private final HookWatch watch = new HookWatch();
    private final AtomicBoolean hasSeenServer = new AtomicBoolean();

    HookTransformer(FeatureState features) {
        this.features = features;
        rows = Arrays.stream(Feature.values())
                .flatMap(feature -> features.hooksOf(feature).stream().map(hook -> new Row(feature, hook)))
                .toList();
        owners = rows.stream()
                .flatMap(row -> row.hook.owners().stream())
                .map(owner -> owner.replace('.', '/'))
                .collect(Collectors.toSet());
    }

    public static void install(Instrumentation instrumentation) {
        FeatureState features = new FeatureState(Hooks::of);
        InstalledAgent.install(features);
        new HookTransformer(features).register(instrumentation);
    }

    private void register(Instrumentation instrumentation) {
        instrumentation.addTransformer(this, true);
        // An agent that started earlier may have loaded some of Kafka's classes.
        for (Class<?> loaded : instrumentation.getAllLoadedClasses()) {
            if (owners.contains(loaded.getName().replace('.', '/'))) {
                try {
                    instrumentation.retransformClasses(loaded);
                } catch (UnmodifiableClassException | RuntimeException | LinkageError e) {
                    leaveOut(loaded.getName(), e.toString());
                }
            }
        }
    }

    @Override
    public byte[] transform(ClassLoader loader, String name, Class<?> redefined, ProtectionDomain domain, byte[] code) {
        if (name == null) {
            return null;
        }
        if (name.contains("kafka/") && OF_SERVERS.stream().anyMatch(name::endsWith) && !hasSeenServer.getAndSet(true)) {
            checkServer(name, loader);
        }
        if (!owners.contains(name)) {
            return null;
        }
        String owner = name.replace('/', '.');
        try {
            return apply(new KafkaClassFile(owner, code, loader), redefined != null);
        } catch (Throwable e) {
            leaveOut(owner, e.toString());
            return null;
        }
    }

    private void checkServer(String loaded, ClassLoader loader) {
        String apis = CompatibilityCheck.KAFKA_APIS.replace('.', '/');
        if (!loaded.equals(apis) && loader != null && loader.getResource(apis + ".class") == null) {
            leaveOut(CompatibilityCheck.KAFKA_APIS, CompatibilityCheck.KAFKA_APIS + " is missing");
        }
    }

    private List<Row> rowsOf(String owner) {
        return rows.stream().filter(row -> row.hook.owners().contains(owner)).toList();
    }

    /** The later hooks of a class all need its first one. */
    private void leaveOut(String owner, String why) {
        Row first = rowsOf(owner).get(0);
        features.recordLeftOut(first.feature, first.hook, why);
    }

    /** @return null if no hook fits */
    private byte[] apply(KafkaClassFile owner, boolean wasLoaded) throws Unsupported {
        List<Row> fitting = new ArrayList<>();
        List<Feature> leftOut = new ArrayList<>();
        List<AsmVisitorWrapper> advice = new ArrayList<>();
        for (Row row : rowsOf(owner.name())) {
            if (!row.hook.isIn(owner) || leftOut.stream().anyMatch(row.feature::needs)) {
                continue;
            }
            try {
                List<AsmVisitorWrapper> ofHook = row.hook.advice(owner);
                owner.requireAllUsedBy(row.hook.adapters(owner));
                advice.addAll(ofHook);
                fitting.add(row);
            } catch (Unsupported e) {
                features.recordLeftOut(row.feature, row.hook, e.getMessage());
                leftOut.add(row.feature);
            }
        }
        if (fitting.isEmpty()) {
            return null;
        }
        byte[] hooked = owner.with(advice);
        if (owner.name().equals(CompatibilityCheck.KAFKA_APIS)) {
            features.generation = owner.generation();
            if (wasLoaded) {
                watch.changed();
            }
        }
        fitting.forEach(row -> features.recordApplied(row.hook));
        return hooked;
    }
}
