package io.tollgate.kafka.heap.policy;

import io.tollgate.kafka.heap.policy.Kind.Remedy;
import java.util.function.ToLongFunction;

/** Bytes of each {@link Kind}. It never changes. */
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

    /** The largest kind of the producer state that packing makes no smaller. */
    public Kind largestIncompressible() {
        Kind largest = Kind.PACKED;
        for (Kind kind : Kind.ALL) {
            if (kind.remedy == Remedy.NONE && of(kind) > of(largest)) {
                largest = kind;
            }
        }
        return largest;
    }

    /** State that can be neither packed nor forgotten. */
    long transactionState() {
        long sum = 0;
        for (Kind kind : Kind.ALL) {
            sum += kind.remedy == Remedy.NONE ? of(kind) : 0;
        }
        return sum;
    }

    /** Producer state that packing makes no smaller. */
    long incompressible() {
        return of(Kind.PACKED) + transactionState();
    }

    /** All producer state, so without the sensors. */
    public long all() {
        return of(Kind.UNPACKED) + incompressible();
    }
}
