package io.tollgate.kafka.store.ids;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;

/**
 * Shows packed transactional IDs to Kafka's code for ListTransactions, without unpacking them.
 *
 * <p>That code runs once for each <i>page</i>: a list of objects that its walk finds in place of the
 * maps' own. So Kafka applies its own filters, the heap has only one page at a time, and Kafka's
 * lock is free between two pages.
 */
public final class IdListing {
    /** The size of the objects on a page of packed IDs, in bytes. */
    private static final int PAGE_BYTES = 512 << 10;

    /** The page that the current thread's walk has yet to see, or null outside a listing. */
    private static final ThreadLocal<List<Object>> PAGE = new ThreadLocal<>();

    /** The IDs that a map had at one moment. */
    public static final class Snapshot {
        private final IdForm form;
        private final List<Object> unpacked;
        private final Queue<IdBlock> blocks;

        Snapshot(IdForm form, List<Object> unpacked, Queue<IdBlock> blocks) {
            this.form = form;
            this.unpacked = unpacked;
            this.blocks = blocks;
        }

        /** Returns the page of the unpacked IDs, which include all open transactions. */
        public List<Object> unpacked() {
            return unpacked;
        }

        public boolean hasMorePacked() {
            return !blocks.isEmpty();
        }

        /** Returns the next page with copies of packed IDs. */
        public List<Object> nextPacked() {
            List<Object> page = new ArrayList<>();
            for (long bytes = 0; bytes < PAGE_BYTES && hasMorePacked(); ) {
                for (IdRow row : blocks.remove().rows()) {
                    page.add(form.unpack(row.name(), row.values()));
                    bytes += IdMap.ID_BYTES + row.key().length;
                }
            }
            return page;
        }
    }

    private IdListing() {}

    public static Snapshot snapshot(IdMap map) {
        return map.snapshot();
    }

    /** Runs Kafka's walk over this page, and returns its result. */
    public static <T> T show(List<Object> page, Callable<T> walk) throws Exception {
        PAGE.set(page);
        try {
            return walk.call();
        } finally {
            PAGE.remove();
        }
    }

    /** Whether the current thread is inside {@link #show}. */
    public static boolean isShowing() {
        return PAGE.get() != null;
    }

    /** Returns the page to the first map of a walk, an empty one to the others, or else null. */
    static List<Object> takePage() {
        List<Object> page = PAGE.get();
        if (page != null) {
            PAGE.set(List.of());
        }
        return page;
    }
}
