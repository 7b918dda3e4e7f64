/**
 * Draws fleets of applications from seeds, shows their requests to the agent's guard, and follows
 * its advice as an operator would. {@link io.tollgate.kafka.fleets.FleetsTest} has the promises.
 */
package io.tollgate.kafka.fleets;
