package io.tollgate.kafka;

import java.lang.instrument.ClassFileTransformer;
import java.security.ProtectionDomain;
import java.util.List;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;
import net.bytebuddy.description.method.MethodDescription;
import net.bytebuddy.dynamic.DynamicType;
import net.bytebuddy.matcher.ElementMatcher;
import net.bytebuddy.matcher.ElementMatchers;
import net.bytebuddy.pool.TypePool;

/**
 * Hooks {@code kafka.server.KafkaApis} when it is loaded, and again each time another tool changes
 * it. It changes no other class. On a broker that lacks something the agent needs, it hooks nothing
 * and logs one line.
 */
final class KafkaApisTransformer implements ClassFileTransformer {
    private static final String INTERNAL_NAME = CompatibilityCheck.KAFKA_APIS.replace('.', '/');

    private final HookWatch watch = new HookWatch();

    @Override
    public byte[] transform(ClassLoader loader, String name, Class<?> redefined, ProtectionDomain domain, byte[] code) {
        if (!INTERNAL_NAME.equals(name)) {
            return null;
        }
        try {
            KafkaClassFile apis = KafkaClassFile.of(CompatibilityCheck.KAFKA_APIS, code, loader);
            Generation generation = generationOf(apis);
            if (generation == null) {
                return null;
            }
            byte[] hooked = hook(apis, generation);
            BrokerHook.use(generation);
            QuotaHook.unsupported = false;
            if (redefined != null) {
                watch.changed();
            }
            return hooked;
        } catch (Throwable e) {
            logUnsupported(e.toString());
            return null;
        }
    }

    /** The generation that a broker belongs to; null, and one line in the log, if there is none. */
    static Generation generationOf(KafkaClassFile apis) {
        Generation nearest = null;
        List<String> missing = null;
        for (Generation generation : Generation.ALL) {
            List<String> missingHere = CompatibilityCheck.missing(generation, apis.types());
            if (missingHere.isEmpty()) {
                return generation;
            }
            if (missing == null || missingHere.size() < missing.size()) {
                nearest = generation;
                missing = missingHere;
            }
        }
        logUnsupported("compared with " + nearest.name() + " it lacks " + missing.get(0)
                + (missing.size() > 1 ? " and " + (missing.size() - 1) + " more" : ""));
        return null;
    }

    private static void logUnsupported(String why) {
        QuotaHook.unsupported = true;
        AgentLog.disabled("unsupported Kafka version. Use a Tollgate release that supports it (" + why + ")");
    }

    private static byte[] hook(KafkaClassFile apis, Generation generation) {
        DynamicType.Builder<?> hooked = apis.redefine()
                .visit(advice(Advices.Produce.class, handler(generation, CompatibilityCheck.HANDLE_PRODUCE)))
                .visit(advice(Advices.Created.class, ElementMatchers.isConstructor()))
                .visit(advice(Advices.Closed.class,
                        ElementMatchers.<MethodDescription>named("close").and(ElementMatchers.takesNoArguments())));
        if (supportsTransactions(generation, apis.types())) {
            hooked = hooked
                    .visit(advice(Advices.AddToTransaction.class, handler(generation,
                            CompatibilityCheck.HANDLE_ADD_TO_TRANSACTION.toArray(String[]::new))))
                    .visit(advice(Advices.EndTransaction.class, handler(generation, CompatibilityCheck.HANDLE_END_TRANSACTION)));
            if (supportsTransactionalIds(generation, apis.types())) {
                hooked = hooked.visit(advice(Advices.Init.class, handler(generation, CompatibilityCheck.HANDLE_INIT)));
            }
        }
        return hooked.make().getBytes();
    }

    /** Logs one line if not. Produce requests are guarded all the same. */
    private static boolean supportsTransactions(Generation generation, TypePool broker) {
        List<String> missing = CompatibilityCheck.missingForTransactions(generation, broker);
        if (!missing.isEmpty()) {
            AgentLog.error("Tollgate does not check transactions: unsupported Kafka version (" + missing.get(0)
                    + " is missing). Produce requests are checked, but users can exceed their quota by aborting transactions", null);
        }
        return missing.isEmpty();
    }

    /** Logs one line if not. */
    private static boolean supportsTransactionalIds(Generation generation, TypePool broker) {
        List<String> missing = CompatibilityCheck.missingForTransactionalIds(generation, broker);
        if (!missing.isEmpty()) {
            AgentLog.error("Tollgate does not check new transactional IDs: unsupported Kafka version (" + missing.get(0)
                    + " is missing). They are charged only when their producers write", null);
        }
        return missing.isEmpty();
    }

    private static ElementMatcher<MethodDescription> handler(Generation generation, String... names) {
        return ElementMatchers.<MethodDescription>namedOneOf(names)
                .and(ElementMatchers.takesArgument(0, ElementMatchers.named(generation.request())));
    }

    private static AsmVisitorWrapper advice(Class<?> advice, ElementMatcher<? super MethodDescription> methods) {
        return Advice.to(advice).on(methods);
    }
}
