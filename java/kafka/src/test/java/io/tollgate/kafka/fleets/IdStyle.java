package io.tollgate.kafka.fleets;

import java.util.Random;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The client IDs that libraries and platforms make. In a template, NAME stands for the application,
 * HOST for the part that each instance generates, and COUNT for a producer's number in its process.
 */
enum IdStyle {
    JAVA("producer-COUNT", "apache-kafka-java"),
    JAVA_TRANSACTIONAL("producer-NAME-HOST-COUNT", "apache-kafka-java"),
    SPRING("NAME-producer-COUNT", "apache-kafka-java"),
    STREAMS("NAME-HOST-StreamThread-COUNT-producer", "apache-kafka-java"),
    RDKAFKA("rdkafka", "librdkafka"),
    SARAMA("sarama", "sarama"),
    KGO("kgo", "kgo"),
    KAFKAJS("kafkajs", "unknown"),
    KAFKA_PYTHON("kafka-python-producer-COUNT", "kafka-python"),
    AIOKAFKA("aiokafka-producer-COUNT", "aiokafka"),
    FIXED("NAME", "librdkafka"),
    NUMBERED("NAME-COUNT", "apache-kafka-java"),
    DEPLOYMENT("NAME-HOST", "confluent-kafka-python"),
    STATEFUL_SET("NAME-HOST", "sarama"),
    JOB("NAME-HOST", "kgo"),
    CRON_JOB("NAME-HOST", "kgo"),
    CLOUD_MACHINE("ip-HOST.ec2.internal", "librdkafka"),
    CONTAINER("NAME@HOST", "librdkafka"),
    ONLY_UUID("HOST", "kafkajs"),
    /** Each producer has letters of its own, as from a random string. */
    RANDOM_LETTERS("NAME-LETTERS", "kafkajs");

    private static final String OF_KUBERNETES = "bcdfghjklmnpqrstvwxz2456789";

    final String library;
    private final String template;

    IdStyle(String template, String library) {
        this.template = template;
        this.library = library;
    }

    /** Returns a text that is equal for applications whose IDs differ only in generated parts. */
    String templateOf(String name) {
        String host = switch (this) {
            case DEPLOYMENT, CRON_JOB -> "POD";
            case STATEFUL_SET -> "COUNT";
            default -> name();
        };
        return template.replace("HOST", host).replace("NAME", name);
    }

    /** Whether a quota can stop a leak with such IDs, and spare the others. */
    boolean canBeStopped() {
        return this != JAVA_TRANSACTIONAL && this != ONLY_UUID && this != RANDOM_LETTERS;
    }

    /** @param revision the seed of the deployment to which the instance belongs */
    String drawHost(int ordinal, long revision, Random random) {
        return switch (this) {
            case STREAMS, ONLY_UUID -> new UUID(random.nextLong(), random.nextLong()).toString();
            case DEPLOYMENT -> word("456789bcdf", 10, new Random(revision)) + "-" + word(OF_KUBERNETES, 5, random);
            case JOB -> word(OF_KUBERNETES, 5, random);
            case CRON_JOB -> (29_990_000 + ordinal / 30) + "-" + word(OF_KUBERNETES, 5, random);
            case CLOUD_MACHINE -> "10-0-" + random.nextInt(3) + "-" + random.nextInt(256);
            case CONTAINER -> word("0123456789abcdef", 12, random);
            default -> Integer.toString(ordinal);
        };
    }

    String drawId(String name, String host, int count, Random random) {
        String letters = this == RANDOM_LETTERS ? word("abcdefghijklmnopqrstuvwxyz", 10, random) : "";
        return template.replace("COUNT", Integer.toString(count))
                .replace("LETTERS", letters)
                .replace("HOST", host)
                .replace("NAME", name);
    }

    private static String word(String alphabet, int length, Random random) {
        return random.ints(length, 0, alphabet.length())
                .mapToObj(index -> alphabet.substring(index, index + 1))
                .collect(Collectors.joining());
    }
}
