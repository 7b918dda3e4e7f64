/** Real Flink and Kafka Streams, and real clients beside them, against a broker that refuses. */
package io.tollgate.it.frameworks;
