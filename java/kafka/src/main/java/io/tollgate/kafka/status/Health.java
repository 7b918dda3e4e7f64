package io.tollgate.kafka.status;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/** From best to worst, with the exit statuses of Nagios plug-ins. */
enum Health {
    OK(0),
    WARNING(1),
    UNKNOWN(3),
    CRITICAL(2);

    final int exitStatus;

    Health(int exitStatus) {
        this.exitStatus = exitStatus;
    }

    static Health worstOf(List<Row> rows) {
        return rows.stream().map(Row::health).max(Comparator.naturalOrder()).orElse(UNKNOWN);
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
