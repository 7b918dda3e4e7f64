/**
 * Answers whether the agent can be removed from a broker. {@link RemovalCheck} gives the answer.
 * {@link LogSurvey} counts the producers in the retained logs, from a {@link SegmentSample} of each
 * segment, and only when somebody asks. {@link RemovalEstimate} says what a removal would cost.
 * Nothing here writes a file.
 */
package io.tollgate.kafka.explain.removal;
