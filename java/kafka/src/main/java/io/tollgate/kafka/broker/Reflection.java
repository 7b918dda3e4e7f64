package io.tollgate.kafka.broker;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Reaches members of Kafka that are private, or whose types differ between versions. */
final class Reflection {
    private static final ClassValue<Map<String, Field>> FIELDS = new ByName<>();
    private static final ClassValue<Map<String, Method>> METHODS = new ByName<>();

    private static final class ByName<T> extends ClassValue<Map<String, T>> {
        @Override
        protected Map<String, T> computeValue(Class<?> type) {
            return new ConcurrentHashMap<>();
        }
    }

    private Reflection() {}

    static Object get(Object owner, String field) throws ReflectiveOperationException {
        return field(owner.getClass(), field).get(owner);
    }

    static Field field(Class<?> type, String name) throws NoSuchFieldException {
        Field field = FIELDS.get(type).get(name);
        if (field == null) {
            field = findField(type, name);
            field.setAccessible(true);
            FIELDS.get(type).put(name, field);
        }
        return field;
    }

    private static Field findField(Class<?> type, String name) throws NoSuchFieldException {
        for (Class<?> owner = type; owner != null; owner = owner.getSuperclass()) {
            for (Field field : owner.getDeclaredFields()) {
                if (ScalaNames.inSource(field.getName()).equals(name)) {
                    return field;
                }
            }
        }
        throw new NoSuchFieldException(type.getName() + "." + name);
    }

    /** Calls a public method. Of overloaded ones it must always be the same. */
    static Object call(Object owner, String name, Object... arguments) throws ReflectiveOperationException {
        Method method = METHODS.get(owner.getClass()).get(name);
        if (method == null) {
            method = findMethod(owner.getClass(), name, arguments);
            METHODS.get(owner.getClass()).put(name, method);
        }
        return method.invoke(owner, arguments);
    }

    private static Method findMethod(Class<?> type, String name, Object[] arguments) throws NoSuchMethodException {
        for (Method method : type.getMethods()) {
            if (method.getName().equals(name) && takes(method, arguments)) {
                return method;
            }
        }
        throw new NoSuchMethodException(type.getName() + "." + name);
    }

    private static boolean takes(Method method, Object[] arguments) {
        Class<?>[] types = method.getParameterTypes();
        boolean fits = types.length == arguments.length;
        for (int i = 0; fits && i < types.length; i++) {
            fits = types[i].isPrimitive() || arguments[i] == null || types[i].isInstance(arguments[i]);
        }
        return fits;
    }
}
