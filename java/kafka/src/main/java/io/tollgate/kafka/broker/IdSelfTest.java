package io.tollgate.kafka.broker;

import io.tollgate.kafka.broker.KafkaIdForm.Value;
import io.tollgate.kafka.store.ids.IdForm;
import java.lang.reflect.InvocationTargetException;
import java.util.Arrays;
import java.util.concurrent.Callable;

/**
 * The proof that transactional IDs can be packed on the running Kafka: each field of its object
 * survives a round trip, and a retired object refuses a change.
 *
 * @param form the form that has passed, or null
 * @param difference how this Kafka differs from what packing assumes, or null
 */
public record IdSelfTest(IdForm form, String difference) {
    /** The number of samples: one for each state of a finished ID. */
    private static final int SAMPLES = 3;

    private static final String NAME = "self-test";

    private static final class Lazy {
        static final IdSelfTest RESULT = of(() -> KafkaIdForm.of(IdSelfTest.class.getClassLoader()));
    }

    /** Returns the result for this JVM's Kafka. The first call runs the test. */
    public static IdSelfTest here() {
        return Lazy.RESULT;
    }

    static IdSelfTest of(Callable<KafkaIdForm> source) {
        try {
            KafkaIdForm form = source.call();
            require(form.values.size() <= IdForm.MAX_VALUES, "has too many fields");
            for (int sample = 0; sample < SAMPLES; sample++) {
                checkRoundTrip(form, sample);
                checkExpiry(form, legalSample(form, sample));
            }
            return new IdSelfTest(form, null);
        } catch (Exception | LinkageError e) {
            return new IdSelfTest(null, "the test of packing them fails with " + e);
        }
    }

    /** Returns values that all differ, and that each fit into a byte. */
    private static long[] sampleOf(KafkaIdForm form, int sample) {
        long[] values = new long[form.values.size()];
        for (int i = 0; i < values.length; i++) {
            Value value = form.values.get(i);
            values[i] = value.choices() != null ? sample % value.choices().size() : SAMPLES * (i + 1L) + sample;
        }
        return values;
    }

    /**
     * Returns values that Kafka may accept for a finished ID. It can reject a made-up value in an
     * unknown field. So those fields get Kafka's usual "none", which is -1, or else 0.
     */
    private static long[] legalSample(KafkaIdForm form, int sample) throws ReflectiveOperationException {
        long[] values = withUnknown(form, sampleOf(form, sample), -1);
        return refusesChange(form.unpack(NAME, values)) ? withUnknown(form, values, 0) : values;
    }

    private static long[] withUnknown(KafkaIdForm form, long[] values, long number) {
        long[] changed = values.clone();
        for (int i = 0; i < changed.length; i++) {
            Value value = form.values.get(i);
            if (!value.isKnown()) {
                changed[i] = value.choices() != null ? 0 : number;
            }
        }
        return changed;
    }

    private static void checkRoundTrip(KafkaIdForm form, int sample) throws ReflectiveOperationException {
        long[] values = sampleOf(form, sample);
        Object metadata = form.unpack(NAME, values);
        require(Arrays.equals(values, form.pack(metadata)), "changes in a round trip");
        require(Reflection.call(metadata, "transactionalId").equals(NAME), "loses its name");
        Object updatedMs = Reflection.call(metadata, "txnLastUpdateTimestamp");
        require(updatedMs.equals(values[IdForm.UPDATED_MS]), "keeps its time elsewhere");
    }

    private static void checkExpiry(KafkaIdForm form, long[] values) throws ReflectiveOperationException {
        Object metadata = form.unpack(NAME, values);
        require(form.isFinished(metadata) && !form.lockOf(metadata).isLocked(), "is not finished when it is new");

        require(!refusesChange(metadata), "of a finished ID refuses to expire");
        require(form.isRetired(metadata) && !form.isFinished(metadata), "has another mark while it expires");

        Object retired = form.unpack(NAME, values);
        form.retire(retired);
        require((Boolean) Reflection.call(retired, "pendingTransitionInProgress"), "does not show a retired ID");
        require(refusesChange(retired), "accepts a change of a retired ID");
    }

    private static boolean refusesChange(Object metadata) throws ReflectiveOperationException {
        try {
            Reflection.call(metadata, "prepareDead");
            return false;
        } catch (InvocationTargetException e) {
            return true;
        }
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalStateException("TransactionMetadata " + otherwise);
        }
    }
}
