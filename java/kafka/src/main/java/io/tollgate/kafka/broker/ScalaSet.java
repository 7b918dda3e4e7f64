package io.tollgate.kafka.broker;

/**
 * The shape of Scala's {@code mutable.HashSet}, in which Kafka up to 4.0 keeps the partitions of a
 * transaction. It differs between Scala 2.12 and 2.13.
 *
 * @param leastSlots the size of a new set's table
 * @param hasNodes whether the table has a node for each element, and not the element itself
 */
record ScalaSet(int leastSlots, boolean hasNodes) {
    /** That of Scala 2.13, with which {@link ObjectSizes} were measured. */
    static final ScalaSet USUAL = new ScalaSet(16, true);

    static final ScalaSet HERE = ofThisKafka();

    private static ScalaSet ofThisKafka() {
        try {
            Object[] table = tableOf(new scala.collection.mutable.HashSet<Object>());
            return new ScalaSet(table.length, table.getClass() != Object[].class);
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            // A Kafka without that class keeps no partitions in it.
            return USUAL;
        }
    }

    static Object[] tableOf(Object set) throws ReflectiveOperationException {
        return (Object[]) Reflection.get(set, "table");
    }
}
