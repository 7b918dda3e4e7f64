# Run this with `promtool test rules tollgate.rules.test.yml`. No alert may fire for a healthy
# broker, and each alert must fire when its fault occurs.
rule_files:
  - ../../examples/prometheus/tollgate.rules.yml
evaluation_interval: 1m
tests:
  - name: a healthy broker
    interval: 1m
    input_series:
      - { series: 'up{job="kafka", instance="good"}', values: '1x180' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="good"}', values: '9x180' }
      - { series: 'up{job="kafka", instance="controller"}', values: '1x180' }
      - { series: 'up{job="kafka", instance="restarts"}', values: '1x60 0x3 1x116' }
      - { series: 'up{job="other", instance="another"}', values: '0x180' }
      - { series: 'tollgate_mode{job="kafka", instance="good", mode="enforce"}', values: '1x180' }
      - { series: 'tollgate_heap_limit_percent{job="kafka", instance="good"}', values: '0+1x69 69x110' }
      - { series: 'tollgate_parts_off{job="kafka", instance="good"}', values: '0x180' }
      - { series: 'tollgate_faults_total{job="kafka", instance="good"}', values: '0x180' }
      - { series: 'tollgate_heap_budget_bytes{job="kafka", instance="good"}', values: '250000000x180' }
      - { series: 'tollgate_heap_used_bytes{job="kafka", instance="good"}', values: '3960x180' }
      - { series: 'tollgate_packed_entries{job="kafka", instance="good"}', values: '0x180' }
      - { series: 'tollgate_packed_bytes{job="kafka", instance="good"}', values: '0x180' }
      - { series: 'tollgate_heap_step{job="kafka", instance="good"}', values: '0x180' }
      - { series: 'tollgate_stored_entries{job="kafka", instance="good"}', values: '0x180' }
      - { series: 'tollgate_store_blocked{job="kafka", instance="good"}', values: '0x180' }
      - { series: 'tollgate_heap_refused_requests_total{job="kafka", instance="good"}', values: '0x180' }
      # Over the quota for ten minutes, as when all clients of a user restart at once.
      - { series: 'tollgate_user_throttled_requests_total{job="kafka", instance="good", user="alice"}', values: '0x60 0+5x10 50x100' }
      # Uses its whole quota at once, and then little for hours.
      - { series: 'tollgate_user_admitted_producer_ids_per_hour{job="kafka", instance="good", user="alice"}', values: '5x60 100x67 5x60' }
      - { series: 'tollgate_user_quota_producer_ids_per_hour{job="kafka", instance="good", user="alice"}', values: '100x180' }
      # Bob has no quota. The exporter reports that as NaN, and nothing is above NaN. promtool
      # cannot write NaN, so the series is missing here.
      - { series: 'tollgate_user_admitted_producer_ids_per_hour{job="kafka", instance="good", user="bob"}', values: '1000x180' }
      - { series: 'tollgate_refused_quotas{job="kafka", instance="good"}', values: '0x180' }
      - { series: 'tollgate_overflow_lookups_total{job="kafka", instance="good"}', values: '0x180' }
      - { series: 'tollgate_evicted_filter_layers_total{job="kafka", instance="good"}', values: '0x180' }
      - { series: 'tollgate_ghost_producer_ids_total{job="kafka", instance="good"}', values: '0+1x180' }
      - { series: 'tollgate_admitted_producer_ids_total{job="kafka", instance="good"}', values: '0+20x180' }
      - { series: 'tollgate_false_positive_ratio{job="kafka", instance="good"}', values: '0.001x180' }
    promql_expr_test:
      - { expr: 'ALERTS', eval_time: 30m, exp_samples: [] }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 1h10m, exp_samples: [] }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 1h15m, exp_samples: [] }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 2h7m, exp_samples: [] }
      - { expr: 'ALERTS', eval_time: 3h, exp_samples: [] }

  - name: a broker with every fault
    interval: 1m
    input_series:
      - { series: 'up{job="kafka", instance="bare"}', values: '1x180' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="bare"}', values: '9x180' }
      - { series: 'up{job="kafka", instance="b"}', values: '1x180' }
      - { series: 'tollgate_mode{job="kafka", instance="b", mode="enforce"}', values: '1x180' }
      - { series: 'tollgate_parts_off{job="kafka", instance="b"}', values: '1x180' }
      - { series: 'tollgate_faults_total{job="kafka", instance="b"}', values: '0x120 1x60' }
      - { series: 'tollgate_user_throttled_requests_total{job="kafka", instance="b", user="alice"}', values: '0+1x180' }
      - { series: 'tollgate_user_admitted_producer_ids_per_hour{job="kafka", instance="b", user="alice"}', values: '90x180' }
      - { series: 'tollgate_user_quota_producer_ids_per_hour{job="kafka", instance="b", user="alice"}', values: '100x180' }
      - { series: 'tollgate_refused_quotas{job="kafka", instance="b"}', values: '3x180' }
      - { series: 'tollgate_overflow_lookups_total{job="kafka", instance="b"}', values: '0+1x180' }
      - { series: 'tollgate_evicted_filter_layers_total{job="kafka", instance="b"}', values: '0+1x180' }
      - { series: 'tollgate_ghost_producer_ids_total{job="kafka", instance="b"}', values: '0+3x180' }
      - { series: 'tollgate_admitted_producer_ids_total{job="kafka", instance="b"}', values: '0+20x180' }
      - { series: 'tollgate_false_positive_ratio{job="kafka", instance="b"}', values: '0.02x180' }
      # In mode observe nobody is throttled.
      - { series: 'tollgate_mode{job="kafka", instance="observed", mode="observe"}', values: '1x180' }
      - { series: 'tollgate_user_throttled_requests_total{job="kafka", instance="observed", user="alice"}', values: '0+1x180' }
    promql_expr_test:
      - expr: 'sum by (alertname, instance, user, severity) (ALERTS{alertstate="firing"})'
        eval_time: 2h5m
        exp_samples:
          - { labels: '{alertname="TollgateNotRunning", instance="bare", severity="critical"}', value: 1 }
          - { labels: '{alertname="TollgatePartOff", instance="b", severity="warning"}', value: 1 }
          - { labels: '{alertname="TollgateInternalErrors", instance="b", severity="warning"}', value: 1 }
          - { labels: '{alertname="TollgateUserThrottled", instance="b", user="alice", severity="warning"}', value: 1 }
          - { labels: '{alertname="TollgateUserNearQuota", instance="b", user="alice", severity="info"}', value: 1 }
          - { labels: '{alertname="TollgateQuotasIgnored", instance="b", severity="warning"}', value: 1 }
          - { labels: '{alertname="TollgateTooManyUsers", instance="b", severity="warning"}', value: 1 }
          - { labels: '{alertname="TollgateMemoryFull", instance="b", severity="warning"}', value: 1 }
          - { labels: '{alertname="TollgateWindowTooShort", instance="b", severity="info"}', value: 1 }
          - { labels: '{alertname="TollgateFalsePositives", instance="b", severity="info"}', value: 1 }
    alert_rule_test:
      - eval_time: 20m
        alertname: TollgateUserThrottled
        exp_alerts:
          - exp_labels: { severity: warning, job: kafka, instance: b, user: alice }
            exp_annotations:
              summary: "Tollgate throttles alice on b: too many new producer IDs"
              description: "Its quota has been used up for 15 minutes. Messages that waited longer than delivery.timeout.ms have failed. If the application makes a producer per message, fix the application, and keep the quota. Search the broker's log for 'Tollgate throttled': it names the application, and says what to do. To find the log, see docs/install.md#where-things-are."
      - { eval_time: 10m, alertname: TollgateUserThrottled, exp_alerts: [] }
      - eval_time: 20m
        alertname: TollgateFalsePositives
        exp_alerts:
          - exp_labels: { severity: info, job: kafka, instance: b }
            exp_annotations:
              summary: "Tollgate lets 2% of one user's new producer IDs pass uncharged on b"
              description: "This is more than ten times the default limit of 0.1 %, because a filter found no memory to grow. Raise producer.id.quota.max.memory.bytes."

  - name: producer IDs in a heap of 1 GB
    interval: 1m
    input_series:
      # 100 new producers a minute, each in 100 partitions.
      - series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="flood"}'
        values: '0+10000x180'
      - { series: 'jvm_memory_max_bytes{job="kafka", instance="flood", area="heap"}', values: '1000000000x180' }
      # It loads its entries at once.
      - series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="restarted"}'
        values: '0x30 600000x150'
      - { series: 'jvm_memory_max_bytes{job="kafka", instance="restarted", area="heap"}', values: '1000000000x180' }
      # 1,000 clients restart within 20 minutes, each in 20 partitions.
      - series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="deployed"}'
        values: '20000x20 20000+1000x20 40000x140'
      - { series: 'jvm_memory_max_bytes{job="kafka", instance="deployed", area="heap"}', values: '1000000000x180' }
      # It is too full, but does not grow.
      - series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="full"}'
        values: '1500000x180'
      - { series: 'jvm_memory_max_bytes{job="kafka", instance="full", area="heap"}', values: '1000000000x180' }
    promql_expr_test:
      - expr: 'max by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[3h]))'
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="TollgateProducerIdsGrowing", instance="flood"}', value: 1 }
          - { labels: '{alertname="TollgateProducerIdsFillHeap", instance="full"}', value: 1 }
      - expr: 'max by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[3h]))'
        eval_time: 3h
        exp_samples:
          - { labels: '{alertname="TollgateProducerIdsGrowing", instance="flood"}', value: 1 }
          - { labels: '{alertname="TollgateProducerIdsFillHeap", instance="full"}', value: 1 }
          - { labels: '{alertname="TollgateProducerIdsFillHeap", instance="flood"}', value: 1 }

  - name: the budget of a heap of 1 GB
    interval: 1m
    input_series:
      # A flood ends just below its budget.
      - { series: 'tollgate_mode{job="kafka", instance="absorbs", mode="enforce"}', values: '1x60' }
      - { series: 'tollgate_heap_budget_bytes{job="kafka", instance="absorbs"}', values: '250000000x60' }
      - { series: 'tollgate_heap_used_bytes{job="kafka", instance="absorbs"}', values: '0+11000000x20 240000000x39' }
      - { series: 'tollgate_packed_bytes{job="kafka", instance="absorbs"}', values: '0x60' }
      - { series: 'tollgate_heap_step{job="kafka", instance="absorbs"}', values: '0x60' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="absorbs"}', values: '0+25000x20 545000x39' }
      - { series: 'jvm_memory_max_bytes{job="kafka", instance="absorbs", area="heap"}', values: '1000000000x60' }
      # It refuses a flood for ten minutes, with half of its heap full.
      - { series: 'tollgate_mode{job="kafka", instance="refuses", mode="enforce"}', values: '1x60' }
      - { series: 'tollgate_heap_budget_bytes{job="kafka", instance="refuses"}', values: '250000000x60' }
      - { series: 'tollgate_heap_used_bytes{job="kafka", instance="refuses"}', values: '506000000x60' }
      - { series: 'tollgate_packed_bytes{job="kafka", instance="refuses"}', values: '0x60' }
      - { series: 'tollgate_heap_step{job="kafka", instance="refuses"}', values: '2x24 0x35' }
      - { series: 'tollgate_heap_refused_requests_total{job="kafka", instance="refuses"}', values: '0+100x10 1000x49' }
      - { series: 'tollgate_refused_for_heap_requests_total{job="kafka", instance="refuses"}', values: '0+100x10 1000x49' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="refuses"}', values: '1150000x60' }
      - { series: 'jvm_memory_max_bytes{job="kafka", instance="refuses", area="heap"}', values: '1000000000x60' }
      # Open transactions cannot leave the heap.
      - { series: 'tollgate_mode{job="kafka", instance="transactions", mode="enforce"}', values: '1x60' }
      - { series: 'tollgate_heap_budget_bytes{job="kafka", instance="transactions"}', values: '250000000x60' }
      - { series: 'tollgate_heap_used_bytes{job="kafka", instance="transactions"}', values: '704000000x60' }
      - { series: 'tollgate_packed_bytes{job="kafka", instance="transactions"}', values: '0x60' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="transactions"}', values: '1600000x60' }
      - { series: 'jvm_memory_max_bytes{job="kafka", instance="transactions", area="heap"}', values: '1000000000x60' }
      # Its budget is off.
      - { series: 'tollgate_mode{job="kafka", instance="off", mode="enforce"}', values: '1x60' }
      - { series: 'tollgate_heap_budget_bytes{job="kafka", instance="off"}', values: '0x60' }
      - { series: 'tollgate_heap_used_bytes{job="kafka", instance="off"}', values: '0x60' }
      - { series: 'tollgate_packed_bytes{job="kafka", instance="off"}', values: '0x60' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="off"}', values: '0+10000x60' }
      - { series: 'jvm_memory_max_bytes{job="kafka", instance="off", area="heap"}', values: '1000000000x60' }
      # In mode observe, nothing is packed or refused.
      - { series: 'tollgate_mode{job="kafka", instance="observed", mode="observe"}', values: '1x60' }
      - { series: 'tollgate_heap_budget_bytes{job="kafka", instance="observed"}', values: '250000000x60' }
      - { series: 'tollgate_heap_used_bytes{job="kafka", instance="observed"}', values: '600000000x60' }
      - { series: 'tollgate_packed_bytes{job="kafka", instance="observed"}', values: '0x60' }
      - { series: 'tollgate_heap_step{job="kafka", instance="observed"}', values: '0x60' }
      - { series: 'tollgate_heap_refused_requests_total{job="kafka", instance="observed"}', values: '0+100x60' }
      - { series: 'tollgate_refused_for_heap_requests_total{job="kafka", instance="observed"}', values: '0x60' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="observed"}', values: '1363000x60' }
      - { series: 'jvm_memory_max_bytes{job="kafka", instance="observed", area="heap"}', values: '1000000000x60' }
      # Below the budget, the mode makes no difference.
      - { series: 'tollgate_mode{job="kafka", instance="observed-calm", mode="observe"}', values: '1x60' }
      - { series: 'tollgate_heap_budget_bytes{job="kafka", instance="observed-calm"}', values: '250000000x60' }
      - { series: 'tollgate_heap_used_bytes{job="kafka", instance="observed-calm"}', values: '1000000x60' }
      - { series: 'tollgate_packed_bytes{job="kafka", instance="observed-calm"}', values: '0x60' }
    promql_expr_test:
      - expr: 'max by (alertname, instance, severity) (max_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 1h
        exp_samples:
          - { labels: '{alertname="TollgateRefusesNewProducers", instance="refuses", severity="critical"}', value: 1 }
          - { labels: '{alertname="TollgateProducerIdsFillHeap", instance="transactions", severity="critical"}', value: 1 }
          - { labels: '{alertname="TollgateHeapUnprotected", instance="off", severity="warning"}', value: 1 }
          - { labels: '{alertname="TollgateProducerIdsGrowing", instance="off", severity="warning"}', value: 1 }
          - { labels: '{alertname="TollgateHeapUnprotected", instance="observed", severity="warning"}', value: 1 }
          - { labels: '{alertname="TollgateProducerIdsFillHeap", instance="observed", severity="critical"}', value: 1 }
      # The alert ends with the refusals.
      - { expr: 'ALERTS{instance=~"absorbs|refuses"}', eval_time: 50m, exp_samples: [] }

  - name: mode pack in a heap of 1 GB
    interval: 1m
    input_series:
      # Packing is enough for this leak, so mode enforce would do nothing else.
      - { series: 'tollgate_mode{job="kafka", instance="leak", mode="pack"}', values: '1x60' }
      - { series: 'tollgate_heap_budget_bytes{job="kafka", instance="leak"}', values: '250000000x60' }
      - { series: 'tollgate_heap_used_bytes{job="kafka", instance="leak"}', values: '255000000x60' }
      - { series: 'tollgate_heap_step{job="kafka", instance="leak"}', values: '0x60' }
      - { series: 'tollgate_packed_entries{job="kafka", instance="leak"}', values: '3000000+70000x60' }
      - { series: 'tollgate_packed_bytes{job="kafka", instance="leak"}', values: '15000000+350000x60' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="leak"}', values: '3500000+70000x60' }
      - { series: 'jvm_memory_max_bytes{job="kafka", instance="leak", area="heap"}', values: '1000000000x60' }
      # Its busy producers stay unpacked, and take half of the heap beside the packed entries.
      - { series: 'tollgate_mode{job="kafka", instance="busy", mode="pack"}', values: '1x60' }
      - { series: 'tollgate_heap_budget_bytes{job="kafka", instance="busy"}', values: '250000000x60' }
      - { series: 'tollgate_heap_used_bytes{job="kafka", instance="busy"}', values: '510000000x60' }
      - { series: 'tollgate_heap_step{job="kafka", instance="busy"}', values: '0x60' }
      - { series: 'tollgate_packed_entries{job="kafka", instance="busy"}', values: '3000000x60' }
      - { series: 'tollgate_packed_bytes{job="kafka", instance="busy"}', values: '15000000x60' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="busy"}', values: '4125000x60' }
      - { series: 'jvm_memory_max_bytes{job="kafka", instance="busy", area="heap"}', values: '1000000000x60' }
      # Open transactions fill its heap, and it refuses nobody. Its leak of entries goes to disk.
      - { series: 'tollgate_mode{job="kafka", instance="beyond", mode="pack"}', values: '1x60' }
      - { series: 'tollgate_heap_budget_bytes{job="kafka", instance="beyond"}', values: '250000000x60' }
      - { series: 'tollgate_heap_used_bytes{job="kafka", instance="beyond"}', values: '555000000x60' }
      - { series: 'tollgate_heap_step{job="kafka", instance="beyond"}', values: '2x60' }
      - { series: 'tollgate_heap_refused_requests_total{job="kafka", instance="beyond"}', values: '0+100x60' }
      - { series: 'tollgate_refused_for_heap_requests_total{job="kafka", instance="beyond"}', values: '0x60' }
      - { series: 'tollgate_packed_entries{job="kafka", instance="beyond"}', values: '9000000+70000x60' }
      - { series: 'tollgate_packed_bytes{job="kafka", instance="beyond"}', values: '15000000x60' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="beyond"}', values: '10200000+70000x60' }
      - { series: 'jvm_memory_max_bytes{job="kafka", instance="beyond", area="heap"}', values: '1000000000x60' }
      # Without a budget, the mode does nothing.
      - { series: 'tollgate_mode{job="kafka", instance="off", mode="pack"}', values: '1x60' }
      - { series: 'tollgate_heap_budget_bytes{job="kafka", instance="off"}', values: '0x60' }
      - { series: 'tollgate_heap_used_bytes{job="kafka", instance="off"}', values: '0x60' }
      - { series: 'tollgate_packed_entries{job="kafka", instance="off"}', values: '0x60' }
      - { series: 'tollgate_packed_bytes{job="kafka", instance="off"}', values: '0x60' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="off"}', values: '0+10000x60' }
      - { series: 'jvm_memory_max_bytes{job="kafka", instance="off", area="heap"}', values: '1000000000x60' }
    promql_expr_test:
      - expr: 'max by (alertname, instance, severity) (max_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 1h
        exp_samples:
          - { labels: '{alertname="TollgatePacksProducers", instance="leak", severity="warning"}', value: 1 }
          - { labels: '{alertname="TollgatePacksProducers", instance="beyond", severity="warning"}', value: 1 }
          - { labels: '{alertname="TollgateHeapUnprotected", instance="beyond", severity="warning"}', value: 1 }
          - { labels: '{alertname="TollgateProducerIdsFillHeap", instance="beyond", severity="critical"}', value: 1 }
          - { labels: '{alertname="TollgatePacksProducers", instance="busy", severity="warning"}', value: 1 }
          - { labels: '{alertname="TollgateHeapUnprotected", instance="off", severity="warning"}', value: 1 }
          - { labels: '{alertname="TollgateProducerIdsGrowing", instance="off", severity="warning"}', value: 1 }

  - name: packed state in a heap of 1 GB
    interval: 1m
    input_series:
      # A leak that is only packed. At 440 bytes each, its entries would be more than the heap.
      - { series: 'tollgate_mode{job="kafka", instance="leak", mode="enforce"}', values: '1x60' }
      - { series: 'tollgate_heap_budget_bytes{job="kafka", instance="leak"}', values: '250000000x60' }
      - { series: 'tollgate_heap_used_bytes{job="kafka", instance="leak"}', values: '250000000x60' }
      - { series: 'tollgate_packed_entries{job="kafka", instance="leak"}', values: '3000000+70000x60' }
      - { series: 'tollgate_packed_bytes{job="kafka", instance="leak"}', values: '15000000+350000x60' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="leak"}', values: '3500000+70000x60' }
      - { series: 'jvm_memory_max_bytes{job="kafka", instance="leak", area="heap"}', values: '1000000000x60' }
      # The same leak after a day: Kafka expires as much as comes.
      - { series: 'tollgate_mode{job="kafka", instance="steady", mode="enforce"}', values: '1x60' }
      - { series: 'tollgate_heap_budget_bytes{job="kafka", instance="steady"}', values: '250000000x60' }
      - { series: 'tollgate_heap_used_bytes{job="kafka", instance="steady"}', values: '250000000x60' }
      - { series: 'tollgate_packed_entries{job="kafka", instance="steady"}', values: '20000000x60' }
      - { series: 'tollgate_packed_bytes{job="kafka", instance="steady"}', values: '100000000x60' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="steady"}', values: '20340000x60' }
      - { series: 'jvm_memory_max_bytes{job="kafka", instance="steady", area="heap"}', values: '1000000000x60' }
      # Its packed entries expire after ten minutes.
      - { series: 'tollgate_mode{job="kafka", instance="brief", mode="enforce"}', values: '1x60' }
      - { series: 'tollgate_heap_budget_bytes{job="kafka", instance="brief"}', values: '250000000x60' }
      - { series: 'tollgate_heap_used_bytes{job="kafka", instance="brief"}', values: '250000000x10 440000x49' }
      - { series: 'tollgate_packed_entries{job="kafka", instance="brief"}', values: '40000x10 0x49' }
      - { series: 'tollgate_packed_bytes{job="kafka", instance="brief"}', values: '200000x10 0x49' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="brief"}', values: '600000x10 1000x49' }
      - { series: 'jvm_memory_max_bytes{job="kafka", instance="brief", area="heap"}', values: '1000000000x60' }
      # Its budget was switched off after it had packed. The state is small, and grows slowly.
      - { series: 'tollgate_mode{job="kafka", instance="off", mode="enforce"}', values: '1x60' }
      - { series: 'tollgate_heap_budget_bytes{job="kafka", instance="off"}', values: '0x60' }
      - { series: 'tollgate_heap_used_bytes{job="kafka", instance="off"}', values: '0x60' }
      - { series: 'tollgate_packed_entries{job="kafka", instance="off"}', values: '20000000x60' }
      - { series: 'tollgate_packed_bytes{job="kafka", instance="off"}', values: '100000000x60' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="off"}', values: '20100000+10x60' }
      - { series: 'jvm_memory_max_bytes{job="kafka", instance="off", area="heap"}', values: '1000000000x60' }
      # In mode observe, unpacked entries come on top of the packed ones.
      - { series: 'tollgate_mode{job="kafka", instance="observed", mode="observe"}', values: '1x60' }
      - { series: 'tollgate_heap_budget_bytes{job="kafka", instance="observed"}', values: '250000000x60' }
      - { series: 'tollgate_heap_used_bytes{job="kafka", instance="observed"}', values: '564000000x60' }
      - { series: 'tollgate_packed_entries{job="kafka", instance="observed"}', values: '60000000x60' }
      - { series: 'tollgate_packed_bytes{job="kafka", instance="observed"}', values: '300000000x60' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="observed"}', values: '60600000x60' }
      - { series: 'jvm_memory_max_bytes{job="kafka", instance="observed", area="heap"}', values: '1000000000x60' }
      # Open transactions are never packed.
      - { series: 'tollgate_mode{job="kafka", instance="transactions", mode="enforce"}', values: '1x60' }
      - { series: 'tollgate_heap_budget_bytes{job="kafka", instance="transactions"}', values: '250000000x60' }
      - { series: 'tollgate_heap_used_bytes{job="kafka", instance="transactions"}', values: '704500000x60' }
      - { series: 'tollgate_packed_entries{job="kafka", instance="transactions"}', values: '100000x60' }
      - { series: 'tollgate_packed_bytes{job="kafka", instance="transactions"}', values: '500000x60' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="transactions"}', values: '1700000x60' }
      - { series: 'jvm_memory_max_bytes{job="kafka", instance="transactions", area="heap"}', values: '1000000000x60' }
    promql_expr_test:
      - expr: 'max by (alertname, instance, severity) (max_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 1h
        exp_samples:
          - { labels: '{alertname="TollgatePacksProducers", instance="leak", severity="warning"}', value: 1 }
          - { labels: '{alertname="TollgatePacksProducers", instance="steady", severity="warning"}', value: 1 }
          - { labels: '{alertname="TollgatePacksProducers", instance="off", severity="warning"}', value: 1 }
          - { labels: '{alertname="TollgateHeapUnprotected", instance="off", severity="warning"}', value: 1 }
          - { labels: '{alertname="TollgateHeapUnprotected", instance="observed", severity="warning"}', value: 1 }
          - { labels: '{alertname="TollgateProducerIdsFillHeap", instance="observed", severity="critical"}', value: 1 }
          - { labels: '{alertname="TollgatePacksProducers", instance="transactions", severity="warning"}', value: 1 }
          - { labels: '{alertname="TollgateProducerIdsFillHeap", instance="transactions", severity="critical"}', value: 1 }
    alert_rule_test:
      - eval_time: 30m
        alertname: TollgateProducerIdsFillHeap
        exp_alerts:
          - exp_labels: { severity: critical, job: kafka, instance: observed }
            exp_annotations:
              summary: "Producer IDs take up to 56.4% of the heap of observed"
              description: "Tollgate does not bound them on this broker. A restart alone does not help: the broker loads them again. Follow docs/out-of-memory.md."
          - exp_labels: { severity: critical, job: kafka, instance: transactions }
            exp_annotations:
              summary: "Producer IDs take up to 70.45% of the heap of transactions"
              description: "Tollgate does not bound them on this broker. A restart alone does not help: the broker loads them again. Follow docs/out-of-memory.md."

  - name: a leak that moves to disk warns, and pages nobody
    interval: 1m
    input_series:
      - { series: 'tollgate_mode{job="kafka", instance="enforces", mode="enforce"}', values: '1x60' }
      - { series: 'tollgate_heap_budget_bytes{job="kafka", instance="enforces"}', values: '250000000x60' }
      - { series: 'tollgate_heap_used_bytes{job="kafka", instance="enforces"}', values: '250000000x60' }
      - { series: 'tollgate_heap_limit_percent{job="kafka", instance="enforces"}', values: '1x60' }
      - { series: 'tollgate_heap_step{job="kafka", instance="enforces"}', values: '0x60' }
      - { series: 'tollgate_packed_entries{job="kafka", instance="enforces"}', values: '100000000+1000000x60' }
      - { series: 'tollgate_stored_entries{job="kafka", instance="enforces"}', values: '75000000+1000000x60' }
      - { series: 'tollgate_packed_bytes{job="kafka", instance="enforces"}', values: '125000000x60' }
      - { series: 'tollgate_store_blocked{job="kafka", instance="enforces"}', values: '0x60' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="enforces"}', values: '100284000+1000000x60' }
      - { series: 'jvm_memory_max_bytes{job="kafka", instance="enforces", area="heap"}', values: '1000000000x60' }
      - { series: 'tollgate_mode{job="kafka", instance="packs", mode="pack"}', values: '1x60' }
      - { series: 'tollgate_heap_budget_bytes{job="kafka", instance="packs"}', values: '250000000x60' }
      - { series: 'tollgate_heap_used_bytes{job="kafka", instance="packs"}', values: '250000000x60' }
      - { series: 'tollgate_heap_limit_percent{job="kafka", instance="packs"}', values: '1x60' }
      - { series: 'tollgate_heap_step{job="kafka", instance="packs"}', values: '0x60' }
      - { series: 'tollgate_packed_entries{job="kafka", instance="packs"}', values: '100000000+1000000x60' }
      - { series: 'tollgate_stored_entries{job="kafka", instance="packs"}', values: '75000000+1000000x60' }
      - { series: 'tollgate_packed_bytes{job="kafka", instance="packs"}', values: '125000000x60' }
      - { series: 'tollgate_store_blocked{job="kafka", instance="packs"}', values: '0x60' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="packs"}', values: '100284000+1000000x60' }
      - { series: 'jvm_memory_max_bytes{job="kafka", instance="packs", area="heap"}', values: '1000000000x60' }
    promql_expr_test:
      - expr: 'max by (alertname, instance, severity) (max_over_time(ALERTS[1h]))'
        eval_time: 1h
        exp_samples:
          - { labels: '{alertname="TollgatePacksProducers", instance="enforces", severity="warning"}', value: 1 }
          - { labels: '{alertname="TollgatePacksProducers", instance="packs", severity="warning"}', value: 1 }

  - name: a blocked store
    interval: 1m
    input_series:
      # Its disk is full from minute 10 to minute 29. Retention frees a little in between.
      - { series: 'tollgate_mode{job="kafka", instance="leader", mode="enforce"}', values: '1x60' }
      - { series: 'tollgate_store_blocked{job="kafka", instance="leader"}', values: '0x9 1x7 0x2 1x8 0x30' }
      # It refuses nobody, so this is its only page.
      - { series: 'tollgate_mode{job="kafka", instance="packs", mode="pack"}', values: '1x60' }
      - { series: 'tollgate_store_blocked{job="kafka", instance="packs"}', values: '0x19 1x40' }
    promql_expr_test:
      - { expr: 'ALERTS', eval_time: 9m, exp_samples: [] }
      # It fires in each of these minutes.
      - expr: 'sum by (alertname, instance) (count_over_time(ALERTS{alertstate="firing"}[19m30s]))'
        eval_time: 29m
        exp_samples:
          - { labels: '{alertname="TollgateStoreBlocked", instance="leader"}', value: 20 }
          - { labels: '{alertname="TollgateStoreBlocked", instance="packs"}', value: 10 }
    alert_rule_test:
      - eval_time: 35m
        alertname: TollgateStoreBlocked
        exp_alerts:
          - exp_labels: { severity: critical, job: kafka, instance: packs }
            exp_annotations:
              summary: "Tollgate cannot move producers to disk on packs"
              source: unknown
              description: "A log directory is nearly full, or writes to it fail. The entries stay in the heap, and mode enforce refuses new producers of the heaviest clients that write there. If the entries fill the heap, the broker takes that directory offline. Search the broker's log for 'Tollgate cannot move producers': it names the directory and the cause. Enlarge or repair that disk, and stop the leaking client. Until then, do not restart the broker or switch to mode pack. Delete no files of Kafka or Tollgate by hand (docs/troubleshooting.md). To find the log, see docs/install.md#where-things-are."

  - name: a forecast
    interval: 1m
    input_series:
      # It comes within three days after 20 minutes.
      - { series: 'tollgate_heap_next_step_seconds{job="kafka", instance="grows"}', values: '260340-60x60' }
      - { series: 'tollgate_heap_step{job="kafka", instance="grows"}', values: '0x60' }
      - { series: 'tollgate_heap_next_step_seconds{job="kafka", instance="deploys"}', values: '-1x20 3000x5 -1x34' }
      - { series: 'tollgate_heap_step{job="kafka", instance="deploys"}', values: '0x60' }
      - { series: 'tollgate_heap_next_step_seconds{job="kafka", instance="refuses"}', values: '0x60' }
      - { series: 'tollgate_heap_step{job="kafka", instance="refuses"}', values: '2x60' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 29m, exp_samples: [] }
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 31m
        exp_samples:
          - labels: 'ALERTS{alertname="TollgateExpectsHarm", alertstate="firing", job="kafka", instance="grows", severity="warning"}'
            value: 1

  - name: a forecast that moves beyond three days is no all-clear
    interval: 1m
    input_series:
      # Three days are 259,200 seconds. The forecast moves beyond that after 30 minutes, and ends
      # after 90. The gauge stays under 40 %, so only the forecast can keep the alert firing.
      - { series: 'tollgate_heap_next_step_seconds{job="kafka", instance="slows"}', values: '257000x29 260000x59 -1x10' }
      - { series: 'tollgate_heap_limit_percent{job="kafka", instance="slows"}', values: '39x100' }
      - { series: 'tollgate_heap_step{job="kafka", instance="slows"}', values: '0x100' }
    promql_expr_test:
      - expr: 'sum by (alertname) (count_over_time(ALERTS{alertstate="firing"}[69m30s]))'
        eval_time: 85m
        exp_samples:
          - { labels: '{alertname="TollgateExpectsHarm"}', value: 70 }
      - { expr: 'ALERTS', eval_time: 95m, exp_samples: [] }

  - name: the gauge
    interval: 1m
    input_series:
      # A job pauses at 96 %, and its forecast ends. After 100 minutes, its state is gone.
      - { series: 'tollgate_heap_limit_percent{job="kafka", instance="pauses"}', values: '56+2x20 96x78 5x50' }
      - { series: 'tollgate_heap_next_step_seconds{job="kafka", instance="pauses"}', values: '1320-60x20 -1x130' }
      - { series: 'tollgate_heap_step{job="kafka", instance="pauses"}', values: '0x150' }
      # It restarts, and then stays a little lower. It never has a forecast.
      - { series: 'tollgate_heap_limit_percent{job="kafka", instance="restarts"}', values: '60x9 75x9 stale _x10 0 60x120' }
      - { series: 'tollgate_heap_next_step_seconds{job="kafka", instance="restarts"}', values: '-1x150' }
      - { series: 'tollgate_heap_step{job="kafka", instance="restarts"}', values: '0x150' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 6m, exp_samples: [] }
      - expr: 'count by (alertname, instance, severity) (ALERTS{alertstate="firing"})'
        eval_time: 7m
        exp_samples:
          - { labels: '{alertname="TollgateNearLimit", instance="pauses", severity="warning"}', value: 1 }
      # It fires in all of these 90 minutes, and silences the forecast.
      - expr: 'sum by (alertname, instance) (count_over_time(ALERTS{alertstate="firing"}[89m30s]))'
        eval_time: 100m
        exp_samples:
          - { labels: '{alertname="TollgateNearLimit", instance="pauses"}', value: 90 }
          - { labels: '{alertname="TollgateNearLimit", instance="restarts"}', value: 90 }
      - { expr: 'ALERTS{instance="pauses"}', eval_time: 135m, exp_samples: [] }

  - name: the alerts say whether the heap or a disk fills up
    interval: 1m
    input_series:
      - { series: 'tollgate_heap_limit_percent{job="kafka", instance="disk"}', values: '60x20 72x4' }
      - { series: 'tollgate_disk_limit_percent{job="kafka", instance="disk"}', values: '60x20 72x4' }
      - { series: 'tollgate_heap_next_step_seconds{job="kafka", instance="disk"}', values: '7200x20' }
      - { series: 'tollgate_disk_next_step_seconds{job="kafka", instance="disk"}', values: '7200x20' }
      # Its heap is fuller, but its disk fills faster.
      - { series: 'tollgate_heap_limit_percent{job="kafka", instance="both"}', values: '60x20 72x4' }
      - { series: 'tollgate_disk_limit_percent{job="kafka", instance="both"}', values: '50x25' }
      - { series: 'tollgate_heap_next_step_seconds{job="kafka", instance="both"}', values: '7200x20' }
      - { series: 'tollgate_disk_next_step_seconds{job="kafka", instance="both"}', values: '7200x20' }
      - { series: 'tollgate_heap_limit_percent{job="kafka", instance="heap"}', values: '60x20 72x4' }
      - { series: 'tollgate_disk_limit_percent{job="kafka", instance="heap"}', values: '59x20 71x4' }
      - { series: 'tollgate_heap_next_step_seconds{job="kafka", instance="heap"}', values: '7200x20' }
      - { series: 'tollgate_disk_next_step_seconds{job="kafka", instance="heap"}', values: '-1x20' }
      # Its leak pauses, and so its forecast ends.
      - { series: 'tollgate_heap_limit_percent{job="kafka", instance="paused"}', values: '60x20' }
      - { series: 'tollgate_disk_limit_percent{job="kafka", instance="paused"}', values: '60x20' }
      - { series: 'tollgate_heap_next_step_seconds{job="kafka", instance="paused"}', values: '7200x15 -1x5' }
      - { series: 'tollgate_disk_next_step_seconds{job="kafka", instance="paused"}', values: '7200x15 -1x5' }
    alert_rule_test:
      - eval_time: 25m
        alertname: TollgateNearLimit
        exp_alerts:
          - exp_labels: { severity: warning, job: kafka, instance: disk }
            exp_annotations:
              summary: "Producer state on disk has reached 72 % of its disk limit"
              source: unknown
              description: &near "At 100 %, Tollgate in mode enforce refuses new producers of the heaviest clients, and their messages can fail. Run 'java -jar tollgate-kafka-agent.jar status' on that broker, or give it the broker's JMX_PORT, which is not the port in this alert. It names the topic, any disk that fills up, the fix and where to find the client (docs/status.md)."
          - exp_labels: { severity: warning, job: kafka, instance: both }
            exp_annotations:
              summary: "Producer state on both has reached 72 % of its heap limit"
              source: unknown
              description: *near
          - exp_labels: { severity: warning, job: kafka, instance: heap }
            exp_annotations:
              summary: "Producer state on heap has reached 72 % of its heap limit"
              source: unknown
              description: *near
      - eval_time: 20m
        alertname: TollgateExpectsHarm
        exp_alerts:
          - exp_labels: { severity: warning, job: kafka, instance: disk }
            exp_annotations:
              summary: "Producer state on disk reaches its disk limit in 2h 0m 0s"
              source: unknown
              description: &expects "In mode enforce, Tollgate then refuses new producers of the heaviest clients. Search the broker's log for 'Tollgate expects': it names the application, any disk that fills up, and the fix (docs/troubleshooting.md). To find the log, see docs/install.md#where-things-are."
          - exp_labels: { severity: warning, job: kafka, instance: both }
            exp_annotations:
              summary: "Producer state on both reaches its disk limit in 2h 0m 0s"
              source: unknown
              description: *expects
          - exp_labels: { severity: warning, job: kafka, instance: heap }
            exp_annotations:
              summary: "Producer state on heap reaches its heap limit in 2h 0m 0s"
              source: unknown
              description: *expects
          - exp_labels: { severity: warning, job: kafka, instance: paused }
            exp_annotations:
              summary: "Producer state on paused reaches its disk limit if it grows again"
              source: unknown
              description: *expects

  - name: neither draining state nor a restart raises an alert anew
    interval: 1m
    input_series:
      - { series: 'tollgate_heap_limit_percent{job="kafka", instance="drains"}', values: '75 39x40 40x20' }
      - { series: 'tollgate_heap_limit_percent{job="kafka", instance="is-down"}', values: '60x40 stale' }
      - { series: 'tollgate_heap_next_step{job="kafka", instance="is-down"}', values: '2x40 stale' }
      - { series: 'tollgate_heap_next_step_seconds{job="kafka", instance="is-down"}', values: '90000x40 stale' }
      - { series: 'tollgate_heap_step{job="kafka", instance="is-down"}', values: '0x40 stale' }
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 50m
        exp_samples:
          - { labels: '{alertname="TollgateExpectsHarm", instance="is-down"}', value: 1 }

  - name: only what the agent has done pages
    interval: 1m
    input_series:
      # Mode pack has counted refusals. After the switch, the broker refuses nobody.
      - { series: 'tollgate_mode{job="kafka", instance="returns", mode="pack"}', values: '1x9 stale' }
      - { series: 'tollgate_mode{job="kafka", instance="returns", mode="enforce"}', values: '_x10 1x10' }
      - { series: 'tollgate_heap_step{job="kafka", instance="returns"}', values: '2x9 0x10' }
      - { series: 'tollgate_heap_refused_requests_total{job="kafka", instance="returns"}', values: '0+100x9 900x10' }
      - { series: 'tollgate_refused_for_heap_requests_total{job="kafka", instance="returns"}', values: '0x20' }
    promql_expr_test:
      - expr: 'max by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[20m]))'
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="TollgateHeapUnprotected", instance="returns"}', value: 1 }

  - name: no alert about the heap ends because the broker stops answering
    interval: 1m
    input_series:
      - { series: 'up{job="kafka", instance="full"}', values: '1x20 0x99' }
      - { series: 'tollgate_mode{job="kafka", instance="full", mode="enforce"}', values: '1x20 stale' }
      - { series: 'tollgate_heap_limit_percent{job="kafka", instance="full"}', values: '100x20 stale' }
      - { series: 'tollgate_packed_entries{job="kafka", instance="full"}', values: '9x20 stale' }
      - { series: 'tollgate_store_blocked{job="kafka", instance="full"}', values: '1x20 stale' }
      - { series: 'tollgate_refused_for_heap_requests_total{job="kafka", instance="full"}', values: '0+9x20 stale' }
      - { series: 'up{job="kafka", instance="grows"}', values: '1x20 0x99' }
      - { series: 'tollgate_mode{job="kafka", instance="grows", mode="enforce"}', values: '1x20 stale' }
      - { series: 'tollgate_heap_next_step_seconds{job="kafka", instance="grows"}', values: '600x20 stale' }
      - { series: 'up{job="kafka", instance="off"}', values: '1x20 0x99' }
      - { series: 'tollgate_mode{job="kafka", instance="off", mode="enforce"}', values: '1x20 stale' }
      - { series: 'tollgate_heap_budget_bytes{job="kafka", instance="off"}', values: '0x20 stale' }
      - { series: 'kafka_server_replicamanager_produceridcount{job="kafka", instance="off"}', values: '2000000+9x20 stale' }
      - { series: 'jvm_memory_max_bytes{job="kafka", instance="off", area="heap"}', values: '1000000000x20 stale' }
      - { series: 'up{job="kafka", instance="healthy"}', values: '1x20 0x99' }
      - { series: 'tollgate_mode{job="kafka", instance="healthy", mode="enforce"}', values: '1x20 stale' }
      - { series: 'tollgate_heap_limit_percent{job="kafka", instance="healthy"}', values: '5x20 stale' }
    promql_expr_test:
      # Each fires in all of these 90 minutes, and under one set of labels.
      - expr: 'max by (alertname, instance) (count_over_time(ALERTS{alertstate="firing", alertname!="TollgateNoMetrics"}[89m30s]))'
        eval_time: 107m
        exp_samples:
          - { labels: '{alertname="TollgateStoreBlocked", instance="full"}', value: 90 }
          - { labels: '{alertname="TollgateExpectsHarm", instance="grows"}', value: 90 }
          - { labels: '{alertname="TollgateHeapUnprotected", instance="off"}', value: 90 }
          - { labels: '{alertname="TollgateProducerIdsFillHeap", instance="off"}', value: 90 }
      - expr: 'count(ALERTS{alertstate="firing", alertname="TollgateNoMetrics"})'
        eval_time: 30m
        exp_samples: [{ labels: '{}', value: 4 }]

  - name: the alerts name the client, and the stock limit is an event
    interval: 1m
    input_series:
      # It names its leak until minute 55. It is beyond the limit from minute 10 to 49, but for a restart.
      - { series: 'tollgate_mode{job="kafka", instance="leader", mode="enforce"}', values: '1x90' }
      - { series: 'tollgate_packed_entries{job="kafka", instance="leader"}', values: '1000x90' }
      - { series: 'tollgate_beyond_stock_limit{job="kafka", instance="leader"}', values: '0x9 1x19 0x2 1x16 0x40' }
      - { series: 'tollgate_top_source{job="kafka", instance="leader", user="shop", client_id="checkout-*", topic="orders"}', values: '1x19 stale _x9 1x25 stale' }
      # It sees no client.
      - { series: 'tollgate_mode{job="kafka", instance="follower", mode="enforce"}', values: '1x90' }
      - { series: 'tollgate_beyond_stock_limit{job="kafka", instance="follower"}', values: '0x9 1x39 0x40' }
      - { series: 'tollgate_top_source{job="kafka", instance="follower", topic="orders"}', values: '1x90' }
    promql_expr_test:
      - expr: 'group by (instance, user, client_id, topic) (last_over_time(ALERTS{alertname="TollgateClientLeaks", alertstate="firing"}[90m]))'
        eval_time: 90m
        exp_samples:
          - { labels: '{instance="leader", user="shop", client_id="checkout-*", topic="orders"}', value: 1 }
      - { expr: 'count(ALERTS{alertname="TollgateClientLeaks"})', eval_time: 28m, exp_samples: [{ labels: '{}', value: 1 }] }
      - { expr: 'ALERTS{alertname="TollgateClientLeaks"}', eval_time: 72m, exp_samples: [] }
      - { expr: 'ALERTS{alertname="TollgateBeyondStockLimit"}', eval_time: 9m, exp_samples: [] }
      - { expr: 'ALERTS{alertname="TollgateBeyondStockLimit"}', eval_time: 66m, exp_samples: [] }
    alert_rule_test:
      - eval_time: 31m
        alertname: TollgateBeyondStockLimit
        exp_alerts:
          - exp_labels: { severity: warning, job: kafka, instance: leader }
            exp_annotations:
              summary: "leader depends on Tollgate: a stock broker could not hold its producer state"
              source: "user shop, client.id checkout-*, topic orders"
              description: &beyond "Nothing is lost and nobody is refused. But keep the agent on this broker and on its replicas, and check each new Kafka version first. Stop the leak. This alert ends when Kafka has expired the state, but remove the agent only when 'java -jar tollgate-kafka-agent.jar status' says yes (docs/install.md#remove)."
          - exp_labels: { severity: warning, job: kafka, instance: follower }
            exp_annotations:
              summary: "follower depends on Tollgate: a stock broker could not hold its producer state"
              source: "user unknown, client.id unknown, topic orders"
              description: *beyond

  - name: one incident has one stage at a time, and a stop raises no alert
    interval: 1m
    input_series:
      # A leak fills a disk. The disk is enlarged in minute 110, and the state is gone in minute 130.
      - { series: 'tollgate_mode{job="kafka", instance="disk", mode="enforce"}', values: '1x180' }
      - { series: 'tollgate_packed_entries{job="kafka", instance="disk"}', values: '1000x129 0x50' }
      - { series: 'tollgate_beyond_stock_limit{job="kafka", instance="disk"}', values: '0x29 1x99 0x50' }
      - { series: 'tollgate_heap_next_step_seconds{job="kafka", instance="disk"}', values: '-1x44 7200x44 -1x90' }
      - { series: 'tollgate_heap_limit_percent{job="kafka", instance="disk"}', values: '9x69 75x19 100x19 50x19 0x50' }
      - { series: 'tollgate_store_blocked{job="kafka", instance="disk"}', values: '0x89 1x19 0x70' }
      - { series: 'tollgate_refused_for_heap_requests_total{job="kafka", instance="disk"}', values: '0x90 9+9x21 200x70' }
      # A command has stopped its leak.
      - { series: 'tollgate_mode{job="kafka", instance="stopped", mode="enforce"}', values: '1x180' }
      - { series: 'tollgate_top_source{job="kafka", instance="stopped", user="shop", client_id="app"}', values: '1x180' }
      - { series: 'tollgate_user_throttled_requests_total{job="kafka", instance="stopped", user="client.id app of user shop"}', values: '0+9x180' }
      - { series: 'tollgate_user_admitted_producer_ids_per_hour{job="kafka", instance="stopped", user="client.id app of user shop"}', values: '100x180' }
      - { series: 'tollgate_user_quota_producer_ids_per_hour{job="kafka", instance="stopped", user="client.id app of user shop"}', values: '100x180' }
      # A second leak has many users, and a quota beside those two throttles a healthy client.
      - { series: 'tollgate_leak{job="kafka", instance="stopped", user="shop", client_id="app"}', values: '1x180' }
      - { series: 'tollgate_leak{job="kafka", instance="stopped", client_id="job-{pod}"}', values: '1x180' }
      - { series: 'tollgate_user_throttled_requests_total{job="kafka", instance="stopped", user="client.id job-{pod}"}', values: '0+9x180' }
      - { series: 'tollgate_user_throttled_requests_total{job="kafka", instance="stopped", user="client.id other"}', values: '0x99 9+9x80' }
    promql_expr_test:
      - expr: 'count by (alertname, client_id, user) (ALERTS{instance="stopped"})'
        eval_time: 3h
        exp_samples:
          - { labels: '{alertname="TollgateClientLeaks", user="shop", client_id="app"}', value: 1 }
          - { labels: '{alertname="TollgateClientLeaks", client_id="job-{pod}"}', value: 1 }
          - { labels: '{alertname="TollgateUserThrottled", user="client.id other"}', value: 1 }
      # No minute between two stages is silent.
      - expr: 'count_over_time(count(ALERTS{instance="disk", alertstate="firing"})[119m30s:1m])'
        eval_time: 140m
        exp_samples: [{ labels: '{}', value: 120 }]
      - expr: 'max_over_time(count(ALERTS{instance="disk", alertstate="firing"})[3h:1m])'
        eval_time: 3h
        exp_samples: [{ labels: '{}', value: 1 }]
      - expr: 'group by (alertname, instance) (last_over_time(ALERTS{alertstate="firing", instance="disk"}[3h]))'
        eval_time: 3h
        exp_samples:
          - { labels: '{alertname="TollgatePacksProducers", instance="disk"}', value: 1 }
          - { labels: '{alertname="TollgateBeyondStockLimit", instance="disk"}', value: 1 }
          - { labels: '{alertname="TollgateExpectsHarm", instance="disk"}', value: 1 }
          - { labels: '{alertname="TollgateNearLimit", instance="disk"}', value: 1 }
          - { labels: '{alertname="TollgateStoreBlocked", instance="disk"}', value: 1 }
