/**
 * Puts the agent's calls into Kafka's classes. {@code Feature} is the table of the hooks, and knows
 * which of them fit this Kafka. {@code HookTransformer} applies them. Their advice calls the
 * classes whose names end in {@code Callbacks}. No other package uses ByteBuddy.
 */
package io.tollgate.kafka.hooks;
