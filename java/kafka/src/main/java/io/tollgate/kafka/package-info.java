/**
 * The agent that keeps producer state from filling the heap of an unmodified Kafka broker. It packs
 * that state, moves it to disk, and refuses producers only if that is not enough. It also has a
 * quota. It is one jar, loaded by one {@code -javaagent} line, with its settings in the broker's
 * own properties file.
 *
 * <p>Priorities, in this order:
 * <ol>
 *   <li>Never break a produce request. After a failure in the agent the request passes. Failures
 *       are counted, and the first one is logged.
 *   <li>Never lose a client's message. A request is refused as a whole, with an error after which
 *       the client sends it again. What the client sent behind it must not overtake it
 *       ({@code RefusedBatches}).
 *   <li>Keep producer state within its bound, by the least harmful means that is enough.
 *   <li>Never charge for a producer ID that the partition already has: it costs the broker nothing
 *       more.
 *   <li>Cost nothing measurable for known producer IDs: one native call, without allocation.
 * </ol>
 *
 * <p>This package starts the agent. CONTRIBUTING.md lists the others, and which may use which.
 * Their public classes are internal, and may change with any release.
 *
 * <p>docs/heap.md says what is bounded, and docs/quotas.md what a quota charges.
 */
package io.tollgate.kafka;
