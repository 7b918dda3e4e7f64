package io.tollgate.kafka.lives.inside;

import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import scala.Option;

/**
 * Calls whichever Kafka is on the class path. Its methods differ by version, so the parameters that
 * do not matter are filled in by their types.
 */
final class Calls {
    private static final Map<String, Optional<Method>> METHODS = new ConcurrentHashMap<>();
    private static Object statistics;

    private Calls() {}

    /** The first of these that this Kafka has. */
    static Class<?> anyClass(String older, String newer) throws ClassNotFoundException {
        try {
            return Class.forName(older);
        } catch (ClassNotFoundException moved) {
            return Class.forName(newer);
        }
    }

    /** Calls the overload with most parameters. */
    static Object call(Object owner, String name, Object... given) throws Exception {
        Method method = longest(owner.getClass(), name);
        return method.invoke(owner, arguments(method, given));
    }

    /** @return null if there is none */
    static Method longest(Class<?> type, String name) {
        return METHODS.computeIfAbsent(
                        type.getName() + "." + name,
                        key -> Arrays.stream(type.getMethods())
                                .filter(method -> method.getName().equals(name))
                                .max(Comparator.comparingInt(Method::getParameterCount)))
                .orElse(null);
    }

    static Object construct(Class<?> type, Object... given) throws Exception {
        Constructor<?> constructor = type.getConstructors()[0];
        return constructor.newInstance(arguments(constructor, given));
    }

    static Field field(Class<?> type, String name) throws NoSuchFieldException {
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    /** Each parameter takes the first of the given values that fits and is still free. */
    static Object[] arguments(Executable method, Object... given) throws Exception {
        List<Object> free = new ArrayList<>(List.of(given));
        List<Object> arguments = new ArrayList<>();
        for (Class<?> type : method.getParameterTypes()) {
            Class<?> boxed = MethodType.methodType(type).wrap().returnType();
            int index = 0;
            // Kafka 3.6 takes any Object as its verification guard.
            while (index < free.size() && (type == Object.class || !boxed.isInstance(free.get(index)))) {
                index++;
            }
            arguments.add(index < free.size() ? free.remove(index) : standIn(type));
        }
        return arguments.toArray();
    }

    private static Object standIn(Class<?> type) throws Exception {
        return switch (type.getSimpleName()) {
            case "boolean" -> false;
            case "Object" -> null;
            case "Option" -> Option.empty();
            case "Optional" -> Optional.empty();
            case "ConcurrentMap" -> new ConcurrentHashMap<>();
            case "Function1", "Consumer" -> proxy(type, (self, method, arguments) -> null);
            case "BrokerTopicStats" -> statistics = statistics != null ? statistics : construct(type);
            case "LogOffsetsListener" -> type.getField("NO_OP_OFFSETS_LISTENER").get(null);
            case "LogStartOffsetIncrementReason" ->
                type.getField("ClientRecordDeletion").get(null);
            case "VerificationGuard" -> type.getField("SENTINEL").get(null);
            case "RequestLocal" -> type.getMethod("withThreadConfinedCaching").invoke(null);
            case "MetadataVersion" -> type.getField("IBP_3_5_IV2").get(null);
            default -> throw new IllegalArgumentException("no stand-in for " + type);
        };
    }

    static Object proxy(Class<?> type, InvocationHandler handler) {
        return Proxy.newProxyInstance(Calls.class.getClassLoader(), new Class<?>[] {type}, handler);
    }
}
