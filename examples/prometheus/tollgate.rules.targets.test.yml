# Like tollgate.rules.test.yml, for the rules that say which targets are brokers, and which are silent.
rule_files:
  - tollgate.rules.yml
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
      - { series: 'tollgate_heap_step_taken{job="kafka", instance="races"}', values: '3x9 stale' }
      # Its refusals were ended with mode pack.
      - { series: 'up{job="kafka", instance="switched"}', values: '1x10 0x9' }
      - { series: 'tollgate_mode{job="kafka", instance="switched", mode="enforce"}', values: '1x8 stale' }
      - { series: 'tollgate_mode{job="kafka", instance="switched", mode="pack"}', values: '_x9 1 1 stale' }
      - { series: 'tollgate_refused_for_heap_requests_total{job="kafka", instance="switched"}', values: '0+9x8 72 72 stale' }
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{severity="critical"})'
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="TollgateForgetsActiveProducers", instance="races"}', value: 1 }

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
