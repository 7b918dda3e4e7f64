package io.tollgate.kafka.jvm;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Names the lock that a thread must hold to use a field. A volatile field may be read without the
 * lock, but not written. The value has one of these forms:
 *
 * <ul>
 *   <li>{@code "this"}: the monitor of the object that has the field
 *   <li>{@code "Outer.this"}: the monitor of the object of class {@code Outer} that owns it
 *   <li>the name of a field: that {@code Lock}, or the monitor of that object
 *   <li>{@link #LOG_LOCK}: Kafka's lock of the partition's log
 * </ul>
 *
 * <p>This is the annotation of <i>Java Concurrency in Practice</i>. The agent has its own copy,
 * which the compiler drops, so that no further class enters the broker.
 */
@Target(ElementType.FIELD)
@Retention(RetentionPolicy.SOURCE)
public @interface GuardedBy {
    /**
     * The lock of Kafka's {@code UnifiedLog}, which each append holds. A log that is still loading
     * has no lock yet, and only the thread that loads it may use the field.
     */
    String LOG_LOCK = "UnifiedLog.lock";

    String value();
}
