package io.tollgate.kafka.hooks;

import java.nio.ByteBuffer;
import java.util.List;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;

/**
 * Gives the log cleaner the deduplication buffer that the heap budget has allocated early. The heap
 * budget also works without this hook.
 */
final class CleanerHook implements Hook {
    @Override
    public List<String> owners() {
        return List.of("org.apache.kafka.storage.internals.log.SkimpyOffsetMap");
    }

    @Override
    public List<AsmVisitorWrapper> advice(KafkaClassFile map) throws Unsupported {
        map.field("bytes", "java.nio.ByteBuffer");
        map.field("slots", "int");
        map.field("bytesPerEntry", "int");
        // The advice corrects only bytes and slots. An unknown field might also depend on the
        // buffer's size.
        map.noFieldsBut(
                "bytesPerEntry",
                "bytes",
                "digest",
                "hashSize",
                "slots",
                "hash1",
                "hash2",
                "entries",
                "lookups",
                "probes",
                "lastOffset");
        return List.of(FaultHandler.around(BufferAdvice.class).on(map.constructor("(ILjava/lang/String;)V")));
    }

    /**
     * Makes Kafka's constructor allocate an empty buffer, and then replaces that buffer with the
     * agent's. The advice changes nothing if the agent has no buffer of the requested size.
     */
    private static final class BufferAdvice {
        @Advice.OnMethodEnter(suppress = Throwable.class)
        static ByteBuffer enter(@Advice.Argument(value = 0, readOnly = false) int size) {
            ByteBuffer held = HeapCallbacks.cleanerBuffer(size);
            if (held != null) {
                size = 0;
            }
            return held;
        }

        @Advice.OnMethodExit
        static void exit(
                @Advice.Enter ByteBuffer held,
                @Advice.FieldValue(value = "bytes", readOnly = false) ByteBuffer bytes,
                @Advice.FieldValue(value = "slots", readOnly = false) int slots,
                @Advice.FieldValue("bytesPerEntry") int bytesPerEntry) {
            if (held != null) {
                bytes = held;
                slots = held.capacity() / bytesPerEntry;
            }
        }
    }
}
