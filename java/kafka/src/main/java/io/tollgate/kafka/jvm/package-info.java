/**
 * The heap, the clocks, the disks and the threads, which a simulation replaces. {@link GuardedBy}
 * declares which lock guards a field.
 */
package io.tollgate.kafka.jvm;
