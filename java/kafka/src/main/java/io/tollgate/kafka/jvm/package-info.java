/** The heap, the clocks, the disks and the threads, which a simulation replaces. */
package io.tollgate.kafka.jvm;
