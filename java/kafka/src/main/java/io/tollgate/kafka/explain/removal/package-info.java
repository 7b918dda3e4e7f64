/**
 * Answers whether the agent can be removed from a broker. {@link RemovalCheck} gives the answer.
 * {@link LogSurvey} counts the producers in the retained logs, from a {@link SegmentSample} of each
 * segment. Nothing here writes a file, or runs before somebody asks.
 */
package io.tollgate.kafka.explain.removal;
