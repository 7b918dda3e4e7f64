package io.tollgate.measure;

/** Works on a transaction coordinator with one partition, inside the broker. */
public interface CoordinatorProbeMBean {
    /** Replaces the coordinator's log by one with a committed transaction for each of so many IDs. */
    void fill(boolean hasRandomNames, int ids, long timeMs);

    /** Drops all IDs, and returns when Kafka has loaded them again, as after a failover. */
    void load() throws InterruptedException;
}
