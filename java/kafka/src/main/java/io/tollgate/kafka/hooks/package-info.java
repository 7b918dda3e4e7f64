/**
 * Puts the agent's calls into Kafka's classes. {@code Hooks} lists the hooks of each
 * {@code Feature}, {@code HookTransformer} applies them, and {@code FeatureState} knows which of
 * them fit this Kafka. Their advice calls the classes whose names end in {@code Callbacks}, which
 * find the agent's state in {@code InstalledAgent}. No other package uses ByteBuddy.
 */
package io.tollgate.kafka.hooks;
