package io.tollgate.it.metrics;

import java.util.Collection;

/** What else a shared Prometheus scrapes. None of it may raise an alert, or hide one. */
final class Crowd {
    /** The brokers' job. Other applications share it, as they share a job for all pods. */
    static final String JOB = "pods";

    static final String HEALTHY_BROKER = """
            up 1
            jvm_memory_max_bytes{area="heap"} 1000000000
            jvm_memory_used_bytes{area="heap"} 400000000
            kafka_server_replicamanager_produceridcount 1000
            tollgate_mode{mode="enforce"} 1
            tollgate_heap_limit_percent 5
            tollgate_heap_budget_bytes 250000000
            tollgate_heap_used_bytes 10000000
            tollgate_packed_bytes 0
            tollgate_stored_entries 0
            tollgate_store_blocked 0
            tollgate_heap_next_step_seconds -1
            tollgate_heap_refused_requests_total 0
            tollgate_refused_for_heap_requests_total 0
            tollgate_throttled_requests_total 0
            tollgate_refused_for_quota_requests_total 0
            tollgate_admitted_producer_ids_total 0 1
            tollgate_faults_total 0
            tollgate_refused_quotas 0
            """;

    /** A JVM with the exporter and a heap that is fuller than any broker's. */
    private static final String CONTROLLER = """
            up 1
            jvm_memory_max_bytes{area="heap"} 1000
            jvm_memory_used_bytes{area="heap"} 990
            """;

    /** Micrometer, as in Spring Boot, has a series for each memory pool. */
    private static final String APPLICATION = """
            up 1
            jvm_memory_max_bytes{area="heap",id="eden"} 1000
            jvm_memory_used_bytes{area="heap",id="eden"} 999
            jvm_memory_max_bytes{area="heap",id="old"} 3000
            jvm_memory_used_bytes{area="heap",id="old"} 500
            """;

    private Crowd() {}

    /** Adds the crowd, with a second cluster whose healthy brokers have these instance names. */
    static void addTo(Scrapes scrapes, Collection<String> instances) {
        for (String instance : instances) {
            scrapes.add(labels(JOB, "staging", instance), HEALTHY_BROKER, 0);
        }
        scrapes.add(labels(JOB, "prod", "controller-0"), CONTROLLER, 0);
        scrapes.add(labels(JOB, "prod", "billing"), APPLICATION, 0);
        scrapes.add(labels("shop", "prod", "cart"), APPLICATION, 0);
        scrapes.add(labels(JOB, "prod", "crashes"), APPLICATION, 0, 5);
        scrapes.add(labels(JOB, "prod", "crashes"), "up 0", 6);
    }

    static String labels(String job, String namespace, String instance) {
        return "job=\"%s\", namespace=\"%s\", instance=\"%s\"".formatted(job, namespace, instance);
    }
}
