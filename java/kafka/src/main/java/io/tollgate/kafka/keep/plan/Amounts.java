package io.tollgate.kafka.keep.plan;

import java.util.List;
import java.util.function.ToLongFunction;

/**
 * A number of bytes for each {@link Kind} of state. Immutable.
 *
 * <p><i>Transaction state</i> is what cannot move to disk: open transactions and
 * transactional IDs. <i>Incompressible</i> state is what cannot be compressed any further: packed
 * entries and transaction state.
 */
public final class Amounts {
    public static final Amounts NONE = new Amounts(new long[Kind.ALL.size()]);

    private final long[] bytes;

    private Amounts(long[] bytes) {
        this.bytes = bytes;
    }

    public static Amounts from(ToLongFunction<Kind> bytesOf) {
        long[] bytes = new long[Kind.ALL.size()];
        for (Kind kind : Kind.ALL) {
            bytes[kind.ordinal()] = bytesOf.applyAsLong(kind);
        }
        return new Amounts(bytes);
    }

    public Amounts plus(Kind kind, long more) {
        if (more == 0) {
            return this;
        }
        long[] sum = bytes.clone();
        sum[kind.ordinal()] += more;
        return new Amounts(sum);
    }

    public long of(Kind kind) {
        return bytes[kind.ordinal()];
    }

    public long of(Iterable<Kind> kinds) {
        long sum = 0;
        for (Kind kind : kinds) {
            sum += of(kind);
        }
        return sum;
    }

    /** Returns the one of these kinds that takes the most bytes. In a tie, the first wins. */
    public Kind largestOf(List<Kind> kinds) {
        Kind largest = kinds.get(0);
        for (Kind kind : kinds) {
            if (of(kind) > of(largest)) {
                largest = kind;
            }
        }
        return largest;
    }

    /** Returns the bytes of packed entries and transaction state together. */
    long incompressible() {
        return of(Kind.PACKED) + of(Kind.TRANSACTIONS) + of(Kind.TRANSACTIONAL_IDS);
    }

    /**
     * Returns the bytes of all entries and transaction state. That is every kind except {@link
     * Kind#SENSORS}.
     */
    public long all() {
        return of(Kind.UNPACKED) + incompressible();
    }
}
