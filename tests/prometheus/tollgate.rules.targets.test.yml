# Like tollgate.rules.test.yml, for the rules that say which targets are brokers, and which are silent.
rule_files:
  - ../../examples/prometheus/tollgate.rules.yml
evaluation_interval: 1m
tests:
  - name: only the job kafka alerts for nodes that never had the agent, or never answered
    interval: 1m
    input_series:
      - { series: 'up{job="kafka", instance="down"}', values: '0x10' }
      - { series: 'up{job="other", instance="down"}', values: '0x10' }
      - { series: 'up{job="kafka", instance="sidecar"}', values: '1x10' }
      - { series: 'jmx_scrape_error{job="kafka", instance="sidecar"}', values: '1x10' }
      - { series: 'up{job="other", instance="sidecar"}', values: '1x10' }
      - { series: 'jmx_scrape_error{job="other", instance="sidecar"}', values: '1x10' }
      - { series: 'up{job="kafka", instance="bare"}', values: '1x10' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="bare"}', values: '9x10' }
      - { series: 'up{job="other", instance="bare"}', values: '1x10' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="other", instance="bare"}', values: '9x10' }
      # The agent runs in the same job, but in another cluster.
      - { series: 'tollgate_mode{job="other", namespace="staging", instance="guarded", mode="enforce"}', values: '1x10' }
    promql_expr_test:
      - expr: 'count by (alertname, job, instance) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="TollgateNoMetrics", job="kafka", instance="down"}', value: 1 }
          - { labels: '{alertname="TollgateNoMetrics", job="kafka", instance="sidecar"}', value: 1 }
          - { labels: '{alertname="TollgateNotRunning", job="kafka", instance="bare"}', value: 1 }

  - name: the last scrapes before a broker falls silent
    interval: 1m
    input_series:
      # It shuts down, and the agent's metrics go first.
      - { series: 'up{job="kafka", instance="stops"}', values: '1x10 0x9' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="stops"}', values: '9x10 stale' }
      - { series: 'tollgate_mode{job="kafka", instance="stops", mode="enforce"}', values: '1x9 stale' }
      # Its scrape fails between two rules: the first still sees it answer, the second sees no value.
      - { series: 'up{job="kafka", instance="races"}', values: '1x10 0x9' }
      - { series: 'tollgate_mode{job="kafka", instance="races", mode="enforce"}', values: '1x10 stale' }
      - { series: 'tollgate_store_blocked{job="kafka", instance="races"}', values: '1x9 stale' }
      # Its refusals were ended with mode pack.
      - { series: 'up{job="kafka", instance="switched"}', values: '1x10 0x9' }
      - { series: 'tollgate_mode{job="kafka", instance="switched", mode="enforce"}', values: '1x8 stale' }
      - { series: 'tollgate_mode{job="kafka", instance="switched", mode="pack"}', values: '_x9 1 1 stale' }
      - { series: 'tollgate_refused_for_heap_requests_total{job="kafka", instance="switched"}', values: '0+9x8 72 72 stale' }
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{severity="critical"})'
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="TollgateStoreBlocked", instance="races"}', value: 1 }

  - name: one answer between long pauses does not end the page for refusals
    interval: 1m
    input_series:
      - { series: 'up{job="kafka", instance="full"}', values: '1x3 0x7 1 0x7' }
      - { series: 'tollgate_mode{job="kafka", instance="full", mode="enforce"}', values: '1x3 stale _x7 1 stale' }
      - { series: 'tollgate_refused_for_heap_requests_total{job="kafka", instance="full"}', values: '0+9x3 stale _x7 99 stale' }
    promql_expr_test:
      - expr: 'sum(count_over_time(ALERTS{alertname="TollgateRefusesNewProducers"}[19m30s]))'
        eval_time: 20m
        exp_samples: [{ labels: '{}', value: 20 }]

  - name: a page for a full heap lasts until the broker has loaded its logs
    interval: 1m
    input_series:
      # It runs out of memory while it loads, at each start. Once it is down for half an hour.
      - { series: 'up{job="other", instance="loops"}', values: '1x9 0 1 1 0 1 1 0x29 1x43' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="other", instance="loops"}', values: '2000000x9 stale 0 0 stale 0 0 stale _x29 0x43' }
      - { series: 'jvm_memory_max_bytes{job="other", instance="loops", area="heap"}', values: '1e9x9 stale 1e9 1e9 stale 1e9 1e9 stale _x29 1e9x43' }
      - { series: 'process_start_time_seconds{job="other", instance="loops"}', values: '0x9 stale 660 660 stale 840 840 stale _x29 2760x43' }
      # It starts with few entries, and is restarted once more.
      - { series: 'up{job="other", instance="cured"}', values: '1x9 0 1x11 0 1x69' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="other", instance="cured"}', values: '2000000x9 stale 0 0 9000x9 stale 0x19 9000x49' }
      - { series: 'jvm_memory_max_bytes{job="other", instance="cured", area="heap"}', values: '1e9x9 stale 1e9 1e9 1e9x9 stale 1e9x19 1e9x49' }
      - { series: 'process_start_time_seconds{job="other", instance="cured"}', values: '0x9 stale 660x11 stale 1440x69' }
      # All its entries have expired.
      - { series: 'up{job="other", instance="empty"}', values: '1x9 0 1x79' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="other", instance="empty"}', values: '2000000x9 stale 0x79' }
      - { series: 'jvm_memory_max_bytes{job="other", instance="empty", area="heap"}', values: '1e9x9 stale 1e9x79' }
      - { series: 'process_start_time_seconds{job="other", instance="empty"}', values: '0x9 stale 660x79' }
      # Its heap was never full.
      - { series: 'up{job="other", instance="healthy"}', values: '1x9 0 1x79' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="other", instance="healthy"}', values: '9000x9 stale 0x79' }
      - { series: 'jvm_memory_max_bytes{job="other", instance="healthy", area="heap"}', values: '1e9x9 stale 1e9x79' }
      - { series: 'process_start_time_seconds{job="other", instance="healthy"}', values: '0x9 stale 660x79' }
    promql_expr_test:
      # The minutes with a page, from the first death on.
      - expr: 'count_over_time((group by (instance) (ALERTS{severity="critical", alertstate="firing"}))[75m30s:1m])'
        eval_time: 85m
        exp_samples:
          - { labels: '{instance="loops"}', value: 76 }
          - { labels: '{instance="cured"}', value: 3 }
          - { labels: '{instance="empty"}', value: 62 }
