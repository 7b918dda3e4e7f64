package io.tollgate.kafka.broker;

/**
 * What a broker's transaction coordinator keeps in the heap. The methods take its locks, so the
 * caller must hold none.
 */
public interface Coordinator {
    /** The topic in which the coordinators store their state. */
    String TOPIC = "__transaction_state";

    /**
     * @param partitions those of {@link #TOPIC} that this broker leads
     * @param ids the unpacked transactional IDs in them
     */
    record Count(int partitions, long ids) {
        public Count and(Count other) {
            return new Count(partitions + other.partitions, ids + other.ids);
        }
    }

    /**
     * @param ofIds with their names. It leaves out what an {@code IdMap} counts itself
     * @param ofTransactions the partitions of the open ones
     * @param unfinishedIds the number of IDs in an {@code IdMap} that cannot be packed now
     */
    record Bytes(long ofIds, long ofTransactions, long unfinishedIds) {
        public Bytes and(Bytes other) {
            return new Bytes(
                    ofIds + other.ofIds, ofTransactions + other.ofTransactions, unfinishedIds + other.unfinishedIds);
        }
    }

    /** Takes the same time however many IDs there are. */
    Count count() throws ReflectiveOperationException;

    /**
     * Looks at each unpacked ID.
     *
     * @param freesTables whether to free the empty tables that ended transactions have left
     */
    Bytes measure(boolean freesTables) throws ReflectiveOperationException;
}
