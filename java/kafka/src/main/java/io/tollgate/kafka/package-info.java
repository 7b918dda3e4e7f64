/**
 * The agent that protects an unmodified Kafka broker from floods of producer IDs. It is one jar,
 * loaded by one {@code -javaagent} line, with its settings in the broker's own properties file.
 *
 * <p>Priorities, in this order:
 * <ol>
 *   <li>Never break a produce request. After a failure in the agent the request passes. Failures
 *       are counted, and the first one is logged.
 *   <li>Never lose a client's message. A request is refused as a whole, with an error after which
 *       the client sends it again. What the client sent behind it must not overtake it
 *       ({@link io.tollgate.kafka.RefusedBatches}).
 *   <li>Never charge for a producer ID that the partition already has: it costs the broker nothing
 *       more.
 *   <li>Cost nothing measurable for known producer IDs: one native call, without allocation.
 * </ol>
 *
 * <p>The way of a produce request:
 * <ol>
 *   <li>The hooked KafkaApis calls {@link io.tollgate.kafka.BrokerHook}, which finds the broker's
 *       guard.
 *   <li>{@link io.tollgate.kafka.Guard} decides. It asks the quota
 *       ({@link io.tollgate.kafka.ProducerIdQuota}) and the broker
 *       ({@link io.tollgate.kafka.BrokerAdapter}).
 *   <li>The request passes, is refused, or waits for a token ({@link
 *       io.tollgate.kafka.DelayedRequests}) and then passes.
 * </ol>
 *
 * <p>Kafka's classes are used in few places: {@link io.tollgate.kafka.KafkaAdapter} and
 * {@link io.tollgate.kafka.KafkaTransactions} for the calls that are the same in all supported
 * versions, {@link io.tollgate.kafka.compat} for those that differ.
 * {@link io.tollgate.kafka.Generation} lists which ones a version needs.
 *
 * <p>The way of a quota that is set while the broker runs: the hooked methods of
 * {@link io.tollgate.kafka.KraftQuotaHook} call {@link io.tollgate.kafka.QuotaHook}, which hands the
 * change to {@link io.tollgate.kafka.LiveQuotas} and so to the engine.
 *
 * <p>Limits. The offsets that a transaction commits leave a producer ID in
 * {@code __consumer_offsets}, and are not counted. A user is charged before Kafka checks whether it
 * may write to the topic; that harms no other user.
 */
package io.tollgate.kafka;
