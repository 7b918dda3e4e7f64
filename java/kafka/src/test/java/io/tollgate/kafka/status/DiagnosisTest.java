package io.tollgate.kafka.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DiagnosisTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            HeapLimitPercent=69                       | OK       | watches                        |
            HeapLimitPercent=70                       | WARNING  | watches                        | Reuse the producer.
            PackedEntries=9                           | OK       | keeps producers packed         | Reuse
            PackedTransactionalIds=9                  | OK       | keeps producers packed         | Reuse
            HeapNextStepSeconds=259200                | OK       | watches                        |
            HeapNextStepSeconds=10800                 | WARNING  | watches; heap limit in about 3 h | Reuse
            HeapNextStepSeconds=0                     | WARNING  | watches; heap limit in about 1 min | Reuse
            HeapNextStepSeconds=7200 DiskNextStepSeconds=7200 | WARNING | watches; disk limit in about 2 h | Reuse
            StoredEntries=9 PackedEntries=9           | WARNING  | keeps producers on disk        | Reuse
            StoredEntries=9 PackedEntries=9 BeyondStockLimit=0 | OK | keeps producers packed | Reuse
            PackedEntries=9 BeyondStockLimit=1 | WARNING | keeps producers packed; is beyond the stock limit | Keep
            StoredEntries=9 BeyondStockLimit=1 | WARNING | keeps producers on disk; is beyond the stock limit | Keep
            HeapStep=2 HeapLimitPercent=100           | CRITICAL | refuses new producers          | mode=pack
            StoreBlocked=1                            | CRITICAL | cannot move producers to disk  | names the disk
            HeapStep=2 HeapNextStepSeconds=0          | WARNING  | refused new producers lately   | Reuse
            HeapStep=2 HeapLimitPercent=100 Mode=pack | WARNING  | would refuse new producers     | Mode pack does not
            HeapStep=2 HeapLimitPercent=95 Mode=pack  | WARNING  | would refuse new producers     | messages could fail
            HeapStep=2 HeapLimitPercent=20 Mode=pack  | WARNING  | would refuse new producers     | below its limit
            Mode=observe                              | OK       | watches                        |
            Mode=observe HeapUsedBytes=1001           | WARNING  | would pack producers           | Mode observe does
            Mode=off                                  | WARNING  | does not bound the heap        | quota.mode
            HeapBudgetBytes=0                         | WARNING  | does not bound the heap        | heap.share
            PartsOffNames=engine                      | WARNING  | watches                        | ERROR Tollgate
            Faults=1                                  | OK       | watches                        | internal error
            """)
    void each_state_has_its_health_and_action(String changes, Health health, String now, String next) {
        Row row = Diagnosis.of("b", new Reading(FakeBean.attributes(changes), 0, 0));
        assertEquals(health, row.health());
        assertEquals(now, row.now());
        assertTrue(next == null ? row.next() == null : row.next().contains(next), row.next());
    }

    @ParameterizedTest
    @CsvSource({
        "RefusedForQuota=1, throttles",
        "RefusedForQuota=0, would throttle",
        "Mode=pack, would throttle",
        "Mode=observe RefusedForQuota=1, would throttle"
    })
    void a_used_up_quota_is_a_warning_that_says_whether_anybody_was_refused(String changes, String verb) {
        Row row = Diagnosis.of("b", new Reading(FakeBean.attributes(changes), 1, 0));
        assertEquals(Health.WARNING, row.health());
        assertEquals("watches; " + verb + " 1 user by quota", row.now());
    }

    @Test
    void ids_that_a_stock_broker_could_not_load_are_a_warning_that_names_the_heap() {
        Row row = Diagnosis.of("b", new Reading(FakeBean.attributes("RemovalHeapBytes=314572000"), 0, 0));
        assertEquals(Health.WARNING, row.health());
        assertTrue(row.next().contains("Without the agent, this broker needs -Xmx300m"), row.next());
    }

    @Test
    void a_blocked_store_needs_its_refusals() {
        Row row = Diagnosis.of(
                "b", new Reading(FakeBean.attributes("StoreBlocked=1 HeapStep=2 HeapLimitPercent=100"), 0, 0));
        assertEquals(Health.CRITICAL, row.health());
        assertFalse(row.next().contains("mode=pack"), row.next());
    }

    @Test
    void a_broker_without_a_budget_shows_no_gauge() {
        Row row = Diagnosis.of("b", new Reading(FakeBean.attributes("HeapBudgetBytes=0 HeapLimitPercent=0"), 0, 0));
        assertFalse(Table.of(List.of(row)).contains("%"));
    }
}
