# Like tollgate.rules.test.yml, for tests that last for days. They evaluate the rules less often.
rule_files:
  - ../../examples/prometheus/tollgate.rules.yml
evaluation_interval: 4m
tests:
  - name: state that stays at 60 % of the limit
    interval: 5m
    input_series:
      - { series: 'tollgate_heap_limit_percent{job="kafka", instance="was-near"}', values: '75 60x880' }
      - { series: 'tollgate_heap_limit_percent{job="kafka", instance="grew"}', values: '60x880' }
      - { series: 'tollgate_heap_next_step{job="kafka", instance="grew"}', values: '2x3 0x880' }
      - { series: 'tollgate_heap_next_step_seconds{job="kafka", instance="grew"}', values: '90000x3 -1x880' }
      - { series: 'tollgate_heap_step{job="kafka", instance="grew"}', values: '0x880' }
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 71h
        exp_samples:
          - { labels: '{alertname="TollgateNearLimit", instance="was-near"}', value: 1 }
          - { labels: '{alertname="TollgateExpectsHarm", instance="grew"}', value: 1 }
      - { expr: 'ALERTS', eval_time: 73h, exp_samples: [] }

  - name: what was done on purpose does not alert for good
    interval: 5m
    input_series:
      # The agent is removed from the whole cluster, whose job is not named kafka.
      - { series: 'up{job="events", instance="bare"}', values: '1x300' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="events", instance="bare"}', values: '9x300' }
      - { series: 'tollgate_mode{job="events", instance="bare", mode="enforce"}', values: '1 stale' }
      # A broker becomes a dedicated controller.
      - { series: 'up{job="kafka", instance="controller"}', values: '1x300' }
      - { series: 'tollgate_mode{job="kafka", instance="controller", mode="enforce"}', values: '1 stale' }
      # These two are still brokers, and still down.
      - { series: 'up{job="kafka", instance="down"}', values: '1 0x299' }
      - { series: 'tollgate_mode{job="kafka", instance="down", mode="enforce"}', values: '1 stale' }
      - { series: 'up{job="kafka", instance="sidecar"}', values: '1x300' }
      - { series: 'jmx_scrape_error{job="kafka", instance="sidecar"}', values: '0 1x299' }
      - { series: 'tollgate_mode{job="kafka", instance="sidecar", mode="enforce"}', values: '1 stale' }
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing", instance=~"bare|controller"})'
        eval_time: 5h
        exp_samples:
          - { labels: '{alertname="TollgateNotRunning", instance="bare"}', value: 1 }
          - { labels: '{alertname="TollgateNoMetrics", instance="controller"}', value: 1 }
      - { expr: 'ALERTS{instance="controller"}', eval_time: 7h, exp_samples: [] }
      - expr: 'count by (alertname, instance) (ALERTS)'
        eval_time: 24h20m
        exp_samples:
          - { labels: '{alertname="TollgateNoMetrics", instance="down"}', value: 1 }
          - { labels: '{alertname="TollgateNoMetrics", instance="sidecar"}', value: 1 }
