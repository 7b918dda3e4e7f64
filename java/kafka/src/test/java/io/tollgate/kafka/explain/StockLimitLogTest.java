package io.tollgate.kafka.explain;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.kafka.log.Lines;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class StockLimitLogTest {
    @Test
    void a_broker_that_wavers_at_the_limit_gets_one_line_each_way() {
        StockLimitLog log = new StockLimitLog();
        List<String> said = new ArrayList<>();
        try (Lines lines = new Lines()) {
            for (int minute = 0; minute < 100; minute++) {
                String time = minute + ": ";
                lines.onLine(line -> said.add(time + line.split(" the stock limit")[0]));
                log.update(minute >= 10 && minute <= 50 && minute % 10 == 0 || minute == 90, 15, minute);
            }
        }
        assertEquals(List.of("10: Tollgate is beyond", "65: Tollgate is within", "90: Tollgate is beyond"), said);
    }
}
