package io.tollgate.kafka.broker;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * Shows Kafka a segment's records, one slice of its batches at a time. To replay a segment, Kafka
 * first collects all its producers, which may be far more than the heap holds. So the agent lets
 * Kafka's own code run once for each slice.
 *
 * <p>It is a proxy, because Kafka's interface Records has moved between versions. For one thread.
 */
public final class SlicedRecords implements InvocationHandler {
    public static final int BATCHES = 1_024;

    private final Object whole;
    private Iterator<?> rest;
    /** Null until Kafka asks for it. */
    private List<Object> slice;

    private boolean hasMore;

    private SlicedRecords(Object whole) {
        this.whole = whole;
    }

    /** @param type Kafka's interface Records */
    public static Object of(Class<?> type, Object records) {
        return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, new SlicedRecords(records));
    }

    /**
     * Moves on to the next slice. It reads nothing, so it cannot fail and cut a replay short.
     *
     * @return false if there is none, or if the records are not sliced
     */
    public static boolean advance(Object records) {
        if (Proxy.isProxyClass(records.getClass())
                && Proxy.getInvocationHandler(records) instanceof SlicedRecords sliced
                && sliced.slice != null) {
            sliced.slice = null;
            return sliced.hasMore;
        }
        return false;
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        try {
            return method.getName().equals("batches") ? slice(method) : method.invoke(whole, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    private List<Object> slice(Method batches) throws ReflectiveOperationException {
        if (rest == null) {
            rest = ((Iterable<?>) batches.invoke(whole)).iterator();
        }
        if (slice == null) {
            slice = new ArrayList<>();
            while (slice.size() < BATCHES && rest.hasNext()) {
                slice.add(rest.next());
            }
            hasMore = rest.hasNext();
        }
        return slice;
    }
}
