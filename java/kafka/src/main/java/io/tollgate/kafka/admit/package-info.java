/**
 * Decides whether a request passes, waits or is refused. Each broker has one {@code Guard}, the
 * only way into this package.
 */
package io.tollgate.kafka.admit;
