/**
 * What an operator has set: the broker's settings ({@code Settings}), and the quotas in the
 * cluster's metadata ({@code LiveQuotas}). Both are handed to the engine here.
 */
package io.tollgate.kafka.config;
