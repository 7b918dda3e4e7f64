package io.tollgate.kafka.broker;

/** Relates the names of fields in Kafka's class files to those in its Scala source. */
public final class ScalaNames {
    private static final String AFTER_OWNER = "$$";

    private ScalaNames() {}

    /**
     * Returns the name that a field has in the source. Scala renames a private field as soon as an
     * inner class uses it: {@code pool} becomes {@code kafka$utils$Pool$$pool}.
     */
    public static String inSource(String field) {
        int at = field.lastIndexOf(AFTER_OWNER);
        return at < 0 ? field : field.substring(at + AFTER_OWNER.length());
    }
}
