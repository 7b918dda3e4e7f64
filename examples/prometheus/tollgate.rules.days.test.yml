# Like tollgate.rules.test.yml, for tests that last for days. They evaluate the rules less often.
rule_files:
  - tollgate.rules.yml
evaluation_interval: 4m
tests:
  - name: state that stays at 60 % of the limit
    interval: 5m
    input_series:
      - { series: 'tollgate_heap_limit_percent{job="kafka", instance="was-near"}', values: '75 60x880' }
      - { series: 'tollgate_heap_limit_percent{job="kafka", instance="grew"}', values: '60x880' }
      - { series: 'tollgate_heap_next_step{job="kafka", instance="grew"}', values: '1x3 0x880' }
      - { series: 'tollgate_heap_next_step_seconds{job="kafka", instance="grew"}', values: '90000x3 -1x880' }
      - { series: 'tollgate_heap_step{job="kafka", instance="grew"}', values: '0x880' }
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 71h
        exp_samples:
          - { labels: '{alertname="TollgateNearLimit", instance="was-near"}', value: 1 }
          - { labels: '{alertname="TollgateExpectsHarm", instance="grew"}', value: 1 }
      - { expr: 'ALERTS', eval_time: 73h, exp_samples: [] }
