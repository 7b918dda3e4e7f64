/**
 * Puts the agent's calls into Kafka's classes. {@code HookTransformer} has the table of hooks.
 * Their advice calls {@code BrokerCallbacks} with requests, and {@code QuotaCallbacks} with quotas.
 * No other package uses ByteBuddy.
 */
package io.tollgate.kafka.hooks;
