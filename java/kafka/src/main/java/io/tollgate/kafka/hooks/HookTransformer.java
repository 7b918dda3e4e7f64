package io.tollgate.kafka.hooks;

import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.security.ProtectionDomain;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import net.bytebuddy.asm.AsmVisitorWrapper;

/**
 * Applies the hooks when their classes are loaded, and changes no other class. It stays registered:
 * a JVM may load one of these classes and never another, and another tool may change them later.
 */
public final class HookTransformer implements ClassFileTransformer {
    /**
     * A hook needs all earlier hooks of the same class. If one does not fit, it logs one line, and
     * the later ones are left out, too.
     */
    private static final List<Hook> HOOKS = List.of(
            new ProduceHook(),
            new TransactionHook(),
            new TransactionalIdHook(),
            new QuotaNameHook(),
            new QuotaValueHook(),
            new KraftQuotaHook(),
            new ZooKeeperQuotaHook(),
            new ProducerStateHook(),
            new ExpiryHook(),
            new LogHook(),
            new ReplayHook(),
            new LogManagerHook(),
            new CleanerHook());

    /** With slashes, as the JVM names a class. */
    private static final Set<String> OWNERS = HOOKS.stream()
            .flatMap(hook -> hook.owners().stream())
            .map(owner -> owner.replace('.', '/'))
            .collect(Collectors.toSet());

    /** The owners that were loaded, and whether they got a hook. */
    private static final Map<String, Boolean> HOOKED = new ConcurrentHashMap<>();

    /**
     * Only a server loads classes with these names. One of them is likely to keep its name in a
     * Kafka that has renamed or moved all owners, and in which no hook would say anything.
     */
    private static final List<String> OF_SERVERS = List.of(
            "/KafkaApis", "/BrokerServer", "/KafkaRaftServer", "/ReplicaManager", "/ClientQuotaMetadataManager");

    private final AtomicBoolean hasSeenServer = new AtomicBoolean();

    HookTransformer() {}

    public static void install(Instrumentation instrumentation) {
        instrumentation.addTransformer(new HookTransformer(), true);
        // An agent that started earlier may have loaded some of Kafka's classes.
        for (Class<?> loaded : instrumentation.getAllLoadedClasses()) {
            if (OWNERS.contains(loaded.getName().replace('.', '/'))) {
                try {
                    instrumentation.retransformClasses(loaded);
                } catch (UnmodifiableClassException | RuntimeException | LinkageError e) {
                    HOOKED.put(loaded.getName(), false);
                    hooksOf(loaded.getName()).get(0).onLeftOut(e.toString());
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
        if (!OWNERS.contains(name)) {
            return null;
        }
        String owner = name.replace('/', '.');
        List<Hook> hooks = hooksOf(owner);
        byte[] hooked = null;
        try {
            hooked = apply(hooks, new KafkaClassFile(owner, code, loader), redefined != null);
        } catch (Throwable e) {
            hooks.get(0).onLeftOut(e.toString());
        }
        HOOKED.put(owner, hooked != null);
        return hooked;
    }

    private static void checkServer(String loaded, ClassLoader loader) {
        String apis = CompatibilityCheck.KAFKA_APIS.replace('.', '/');
        if (!loaded.equals(apis) && loader != null && loader.getResource(apis + ".class") == null) {
            new ProduceHook().onLeftOut(CompatibilityCheck.KAFKA_APIS + " is missing");
        }
    }

    private static List<Hook> hooksOf(String owner) {
        return HOOKS.stream().filter(hook -> hook.owners().contains(owner)).toList();
    }

    /** @return null if no hook fits */
    private static byte[] apply(List<Hook> hooks, KafkaClassFile owner, boolean wasLoaded) throws Hook.Unsupported {
        List<Hook> fitting = new ArrayList<>();
        List<AsmVisitorWrapper> advice = new ArrayList<>();
        for (Hook hook : hooks) {
            try {
                List<AsmVisitorWrapper> ofHook = hook.advice(owner);
                owner.requireAllUsedBy(hook.adapters(owner));
                advice.addAll(ofHook);
                fitting.add(hook);
            } catch (Hook.Unsupported e) {
                hook.onLeftOut(e.getMessage());
                break;
            }
        }
        if (fitting.isEmpty()) {
            return null;
        }
        byte[] hooked = owner.with(advice);
        for (Hook hook : fitting) {
            hook.onApplied(owner, wasLoaded);
        }
        return hooked;
    }

    /**
     * Logs what does not work on a new broker, because Kafka has renamed a class or runs in a mode
     * in which it uses another one. A class that differs has had its line when it was loaded.
     *
     * @param kafka loads the broker's classes
     * @param properties the broker's own
     * @return whether the broker hears of quotas that are set while it runs
     */
    static boolean checkHooks(ClassLoader kafka, Map<String, ?> properties) {
        check(new QuotaNameHook(), kafka);
        check(new QuotaValueHook(), kafka);
        return check(hasZooKeeper(properties) ? new ZooKeeperQuotaHook() : new KraftQuotaHook(), kafka);
    }

    static boolean hasZooKeeper(Map<String, ?> properties) {
        return Objects.toString(properties.get("process.roles"), "").isBlank();
    }

    private static boolean check(Hook hook, ClassLoader kafka) {
        List<String> owners = hook.owners().stream()
                .filter(owner -> load(owner, kafka))
                .filter(HOOKED::containsKey)
                .toList();
        if (owners.isEmpty()) {
            hook.onLeftOut(hook.owners().get(0) + " is missing");
        }
        return owners.stream().anyMatch(HOOKED::get);
    }

    /** Loading a class applies its hooks. The broker would load it soon anyway. */
    static boolean load(String owner, ClassLoader kafka) {
        try {
            Class.forName(owner, false, kafka);
            return true;
        } catch (ClassNotFoundException | LinkageError e) {
            return false;
        }
    }
}
