/**
 * The class that KIP-936 names, on top of Tollgate's engine. A broker written for the KIP can use
 * it unchanged. It needs kafka-clients for {@code KafkaPrincipal}.
 */
package io.tollgate.kip936;
