/**
 * Draws whole lives of a broker's logs from a seed, on Kafka's real log and loader. Each life runs
 * twice in lockstep: with the agent, and on a twin without it. {@link Life} draws what happens, and
 * {@link Partition}, {@link Harm} and {@link FailedDirectory} check the promises. The agent starts
 * as in a broker, and its guard sees each request. java/it's {@code LivesIT} starts {@link
 * LivesMain}.
 *
 * <p>Each of the two has a {@link KafkaLoader} of its own. The package {@code inside} is loaded in
 * each. This package is shared, so it uses no class of Kafka or of the agent.
 */
package io.tollgate.kafka.lives;
