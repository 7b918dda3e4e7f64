package io.tollgate.kafka.hooks;

import io.tollgate.kafka.admit.Guard;
import io.tollgate.kafka.admit.Guards;
import io.tollgate.kafka.broker.BrokerAdapter;
import io.tollgate.kafka.broker.Generation;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Constructor;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import javax.management.ObjectName;
import org.apache.kafka.common.memory.MemoryPool;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import scala.Option;

/**
 * Prints the cost of a known producer's request with the Kafka jars on the class path: the
 * generation, the batches that were read, and the bytes allocated per call. java/it runs it in a
 * JVM of its own for each Kafka version, with the agent's jar as it is shipped.
 *
 * <p>Argument: a produce request with its header, as hexadecimal digits.
 */
public final class KnownRequestMain {
    private static final int CALLS = 200_000;

    private KnownRequestMain() {}

    public static void main(String[] arguments) throws Exception {
        ClassLoader kafka = KnownRequestMain.class.getClassLoader();
        byte[] kafkaApis;
        try (InputStream code = kafka.getResourceAsStream(CompatibilityCheck.KAFKA_APIS.replace('.', '/') + ".class")) {
            kafkaApis = code.readAllBytes();
        }
        Generation generation = new KafkaClassFile(CompatibilityCheck.KAFKA_APIS, kafkaApis, kafka).generation();
        BrokerAdapter adapter = generation.adapter(null, new Parts());
        Object request =
                request(Class.forName(generation.request()), HexFormat.of().parseHex(arguments[0]));
        System.out.println("generation " + generation.name());
        System.out.println("user " + adapter.user(request) + ", client "
                + adapter.client(request).software() + " "
                + adapter.client(request).version());
        System.out.println("batches " + adapter.batches(request));

        Settings settings = Settings.read(Map.of(Setting.RATE.key, "1"));
        try (Guard guard = Guards.withoutBudget(new FakeLeader(adapter), settings.engine(), settings)) {
            com.sun.management.ThreadMXBean threads =
                    (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
            long allocated = Long.MAX_VALUE;
            long calls = 0;
            // Only compiled code allocates nothing, and on a busy machine the compiler takes its
            // time.
            for (int round = 0; round < 100 && allocated >= CALLS / 10; round++) {
                long before = threads.getCurrentThreadAllocatedBytes();
                for (int i = 0; i < CALLS; i++) {
                    if (guard.interceptProduce(request)) {
                        throw new AssertionError("no request here is over the quota");
                    }
                }
                allocated = threads.getCurrentThreadAllocatedBytes() - before;
                calls += CALLS;
            }
            Object known = ManagementFactory.getPlatformMBeanServer()
                    .getAttribute(new ObjectName("kafka.server:type=ProducerIds"), "Known");
            System.out.println("known in all calls but " + (calls - (Long) known));
            System.out.println("bytes allocated per 10 calls " + allocated / (CALLS / 10));
        }
    }

    private static Object request(Class<?> type, byte[] bytes) throws Exception {
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        RequestContext context = new RequestContext(
                RequestHeader.parse(buffer),
                "connection",
                InetAddress.getLoopbackAddress(),
                new KafkaPrincipal("User", "alice"),
                ListenerName.normalised("CLIENT"),
                SecurityProtocol.SASL_PLAINTEXT,
                new ClientInformation("apache-kafka-java", "4.4.0"),
                false);
        Constructor<?> constructor = Arrays.stream(type.getConstructors())
                .filter(made -> made.getParameterCount() == 7)
                .findFirst()
                .orElseThrow();
        Object noEnvelope = constructor.getParameterTypes()[6] == Optional.class ? Optional.empty() : Option.empty();
        return constructor.newInstance(0, context, 0L, MemoryPool.NONE, buffer, null, noEnvelope);
    }
}
