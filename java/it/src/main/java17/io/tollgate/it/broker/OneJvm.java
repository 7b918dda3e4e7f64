package io.tollgate.it.broker;

import java.lang.reflect.Method;

/** Runs a broker for each {@code server.properties} that it is given, all in one JVM. */
final class OneJvm {
    private OneJvm() {}

    public static void main(String[] properties) throws ReflectiveOperationException {
        Method kafka = Class.forName("kafka.Kafka").getMethod("main", String[].class);
        for (String file : properties) {
            new Thread(() -> {
                try {
                    kafka.invoke(null, (Object) new String[] {file});
                } catch (ReflectiveOperationException e) {
                    throw new IllegalStateException(e);
                }
            }, file).start();
        }
    }
}
