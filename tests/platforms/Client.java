import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanServerConnection;
import javax.management.ObjectName;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Floods a broker on 127.0.0.1, and prints what it saw as lines of NAME=VALUE. test_brokers.py
 * judges them. The arguments are the broker's port, its JMX port, and the number of entries.
 */
final class Client {
    private static final String TOPIC = "flooded";
    private static final int PARTITIONS = 20;
    private static final short VERSION = 9;
    private static final long KNOWN_PRODUCER = 1_000_000;
    /** An emulated broker is slow, most of all at its first request of each kind. */
    private static final int PATIENCE_MS = 180_000;

    private Client() {}

    public static void main(String[] args) throws Exception {
        int port = Integer.parseInt(args[0]);
        int producers = Integer.parseInt(args[2]) / PARTITIONS;
        Map<String, Object> settings = Map.of(
                "bootstrap.servers", "127.0.0.1:" + port,
                "request.timeout.ms", PATIENCE_MS,
                "default.api.timeout.ms", PATIENCE_MS,
                "max.block.ms", PATIENCE_MS);
        try (Admin admin = Admin.create(settings)) {
            admin.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 1)))
                    .all()
                    .get();
        }
        // Also waits until each partition has its leader.
        write(settings, "before");

        JMXServiceURL url = new JMXServiceURL("service:jmx:rmi:///jndi/rmi://127.0.0.1:" + args[1] + "/jmxrmi");
        try (Socket socket = new Socket("127.0.0.1", port);
                JMXConnector jmx = JMXConnectorFactory.connect(url)) {
            socket.setSoTimeout(PATIENCE_MS);
            MBeanServerConnection beans = jmx.getMBeanServerConnection();
            print("first offset", firstBatch(socket, KNOWN_PRODUCER, "known"));
            for (int i = 1; i <= producers; i++) {
                firstBatch(socket, KNOWN_PRODUCER + i, "flood");
            }
            print("producers", producers);
            printAgent(beans, "flooded ");
            print("retry's offset", firstBatch(socket, KNOWN_PRODUCER, "known"));
            printAgent(beans, "retried ");
            write(settings, "after");
            read(settings).forEach((value, count) -> print("read " + value, count));
            printJvm(beans);
        }
    }

    /** Sends one record to each partition. Returns its offset in partition 0. */
    private static long firstBatch(Socket socket, long producerId, String value) throws IOException {
        var topic = new ProduceRequestData.TopicProduceData().setName(TOPIC);
        for (int partition = 0; partition < PARTITIONS; partition++) {
            var record = new SimpleRecord(System.currentTimeMillis(), value.getBytes(StandardCharsets.UTF_8));
            var batch = MemoryRecords.withIdempotentRecords(Compression.NONE, producerId, (short) 0, 0, record);
            topic.partitionData()
                    .add(new ProduceRequestData.PartitionProduceData()
                            .setIndex(partition)
                            .setRecords(batch));
        }
        var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(PATIENCE_MS);
        request.topicData().add(topic);

        long offset = -1;
        for (var answer : call(socket, request).responses().iterator().next().partitionResponses()) {
            Errors.forCode(answer.errorCode()).maybeThrow();
            if (answer.index() == 0) {
                offset = answer.baseOffset();
            }
        }
        return offset;
    }

    private static ProduceResponseData call(Socket socket, ProduceRequestData request) throws IOException {
        var header = new RequestHeader(ApiKeys.PRODUCE, VERSION, "flood", 0);
        ByteBuffer body = RequestUtils.serialize(header.data(), header.headerVersion(), request, VERSION);
        ByteBuffer frame = ByteBuffer.allocate(Integer.BYTES + body.remaining());
        socket.getOutputStream().write(frame.putInt(body.remaining()).put(body).array());

        var in = new DataInputStream(socket.getInputStream());
        ByteBuffer response = ByteBuffer.wrap(in.readNBytes(in.readInt()));
        ResponseHeader.parse(response, ApiKeys.PRODUCE.responseHeaderVersion(VERSION));
        return new ProduceResponseData(new ByteBufferAccessor(response), VERSION);
    }

    private static void write(Map<String, Object> settings, String value) throws Exception {
        Map<String, Object> patient = new TreeMap<>(settings);
        patient.put("enable.idempotence", true);
        try (var producer = new KafkaProducer<>(patient, new StringSerializer(), new StringSerializer())) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                producer.send(new ProducerRecord<>(TOPIC, partition, null, value))
                        .get();
            }
        }
    }

    /** Counts how often partition 0 has each value. */
    private static Map<String, Integer> read(Map<String, Object> settings) {
        var partition = new TopicPartition(TOPIC, 0);
        Map<String, Integer> counts = new TreeMap<>();
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            long end = consumer.endOffsets(List.of(partition)).get(partition);
            while (consumer.position(partition) < end) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> counts.merge(record.value(), 1, Integer::sum));
            }
        }
        return counts;
    }

    private static void printAgent(MBeanServerConnection beans, String prefix) throws Exception {
        var sums = new ObjectName("kafka.server:type=ProducerIds");
        for (MBeanAttributeInfo attribute : beans.getMBeanInfo(sums).getAttributes()) {
            print(prefix + attribute.getName(), beans.getAttribute(sums, attribute.getName()));
        }
    }

    private static void printJvm(MBeanServerConnection beans) throws Exception {
        var system = new ObjectName("java.lang:type=OperatingSystem");
        print("architecture", beans.getAttribute(system, "Arch"));
        print("processors", beans.getAttribute(system, "AvailableProcessors"));
        var collectors = beans.queryNames(new ObjectName("java.lang:type=GarbageCollector,*"), null);
        print(
                "collectors",
                collectors.stream()
                        .map(name -> name.getKeyProperty("name"))
                        .sorted()
                        .toList());
    }

    private static void print(String name, Object value) {
        System.out.println(name + "=" + value);
    }
}
