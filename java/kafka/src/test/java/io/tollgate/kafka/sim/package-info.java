/**
 * Runs the real heap budget against a fake broker in simulated time.
 *
 * <p>The fakes serve the tests of all packages. {@link Simulation} is the base class for tests with
 * a guard and requests, and {@link TinyBroker} is a budget without a guard. The tests whose names
 * begin with {@code Random} draw floods, weeks of load and recoveries from seeds.
 */
package io.tollgate.kafka.sim;
