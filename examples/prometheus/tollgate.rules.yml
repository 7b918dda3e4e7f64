# Alerts for Tollgate. docs/metrics.md lists them, and docs/troubleshooting.md says what to do.
# Name the job of the brokers kafka, or change it here. docs/settings.md says how to change a
# setting that begins with producer.id.quota: most of them need a restart.
#
# A broker with a full heap stops answering scrapes. So each alert about the heap begins with a
# term that keeps it firing while `up` is 0.
groups:
  - name: tollgate
    rules:
      # The main alert. It begins at 70 %, and ends below 40 % or after three days below 70 %. So
      # no restart, pause or weekend raises it anew. It has no `for`, because a flood can be fast.
      - alert: TollgateNearLimit
        expr: >-
          last_over_time(tollgate_heap_limit_percent[1d]) and on (job, instance) up == 0
            and on (job, instance) ALERTS{alertname="TollgateNearLimit", alertstate="firing"}
          or max_over_time(tollgate_heap_limit_percent[30m]) >= 40
          and max_over_time(tollgate_heap_limit_percent[3d]) >= 70
          and on (job, instance) (
            max_over_time(tollgate_heap_limit_percent[30m]) >= 70 or ALERTS{alertname="TollgateNearLimit"})
        labels: { severity: warning }
        annotations:
          summary: "Producer state on {{ $labels.instance }} has reached {{ $value }} % of its limit"
          description: "At 100 %, Tollgate in mode enforce forgets idle producers or refuses new ones. A late retry can then write a duplicate, and refused messages can fail. Run 'java -jar tollgate-kafka-agent.jar status' on that broker, or give it the broker's JMX_PORT, which is not the port in this alert. It names the topic, the fix and where to find the client (docs/status.md)."

      # The next two alerts need only the exporter, and no agent. An entry takes up to 440 bytes,
      # less what packing saves. They leave out brokers whose heap the agent bounds: it limits the
      # packed state itself, and keeps the rest below 2.5 times the budget. In mode pack, the second is
      # silent while the packed entries fit into the budget.
      - alert: TollgateProducerIdsFillHeap
        expr: >-
          max by (job, instance) (up == 0)
            and on (job, instance) ALERTS{alertname="TollgateProducerIdsFillHeap", alertstate="firing"}
          or (440 * kafka_server_replicamanager_produceridcount
            - on (job, instance) (440 * tollgate_packed_entries - tollgate_packed_bytes
              or on (job, instance) 0 * kafka_server_replicamanager_produceridcount))
          / on (job, instance) jvm_memory_max_bytes{area="heap"} > 0.5
          unless on (job, instance) (
            (tollgate_heap_used_bytes - tollgate_packed_bytes or tollgate_heap_used_bytes)
              < 2.5 * tollgate_heap_budget_bytes
            and on (job, instance) tollgate_mode{mode="enforce"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Producer IDs take up to {{ if $value }}{{ $value | humanizePercentage }}{{ else }}all{{ end }} of the heap of {{ $labels.instance }}"
          description: "Tollgate does not bound them on this broker. A restart alone does not help: the broker loads them again. Follow docs/out-of-memory.md."

      - alert: TollgateProducerIdsGrowing
        expr: >-
          max by (job, instance) (up == 0)
            and on (job, instance) ALERTS{alertname="TollgateProducerIdsGrowing", alertstate="firing"}
          or (440 * predict_linear(kafka_server_replicamanager_produceridcount[5m], 4 * 3600)
            - on (job, instance) (440 * tollgate_packed_entries - tollgate_packed_bytes
              or on (job, instance) 0 * kafka_server_replicamanager_produceridcount))
          / on (job, instance) jvm_memory_max_bytes{area="heap"} > 0.5
          and on (job, instance) delta(kafka_server_replicamanager_produceridcount[5m]) > 0
          unless on (job, instance) (
            (tollgate_heap_used_bytes - tollgate_packed_bytes or tollgate_heap_used_bytes)
              < 2.5 * tollgate_heap_budget_bytes
            and on (job, instance) tollgate_mode{mode="enforce"})
          unless on (job, instance) (
            tollgate_packed_bytes < tollgate_heap_budget_bytes
            and on (job, instance) tollgate_mode{mode="pack"})
        # Twice the range, so that one jump is no alert: a broker starts, or gets more partitions.
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "At this rate, producer IDs take half of the heap of {{ $labels.instance }} within four hours"
          description: "Most likely a client creates producers in a loop, and Tollgate does not bound them on this broker. Follow docs/out-of-memory.md."

      - alert: TollgatePacksProducers
        # Not the growth: a steady leak stops growing after a day, when Kafka expires as much as comes.
        expr: >-
          last_over_time(tollgate_packed_entries[1d]) and on (job, instance) up == 0
            and on (job, instance) ALERTS{alertname="TollgatePacksProducers", alertstate="firing"}
          or tollgate_packed_entries > 0 and on (job, instance) tollgate_mode{mode=~"enforce|pack"}
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Tollgate keeps {{ $value | humanize }} entries of producers packed on {{ $labels.instance }}"
          description: "Producer state has outgrown its heap budget. Packing loses nothing and refuses nobody, but most likely a client creates producers in a loop. Search server.log for 'Tollgate packs producers': it names the topics and clients. Let each create one producer and reuse it. If they all do, add heap. The alert ends when Kafka has expired the entries, by default after a day (docs/metrics.md)."

      - alert: TollgateExpectsHarm
        # During refusals, the time is 0, and other alerts fire. From 40 % of the limit, the alert
        # outlasts its forecast and a restart, because a job that pauses there is no all-clear.
        expr: >-
          last_over_time(tollgate_heap_next_step_seconds[1d]) and on (job, instance) up == 0
            and on (job, instance) ALERTS{alertname="TollgateExpectsHarm", alertstate="firing"}
          or (tollgate_heap_next_step_seconds >= 0 < 3 * 86400
            or (last_over_time(tollgate_heap_next_step_seconds[30m])
              and on (job, instance) ALERTS{alertname="TollgateExpectsHarm", alertstate="firing"}
              and on (job, instance) max_over_time(tollgate_heap_limit_percent[30m]) >= 40
              and on (job, instance) (
                ALERTS{alertname="TollgateNearLimit"} or max_over_time(tollgate_heap_next_step[3d]) > 0)))
          unless on (job, instance) tollgate_heap_step >= 2
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Producer state on {{ $labels.instance }} reaches its next threshold {{ if lt $value 0.0 }}if it grows again{{ else }}in {{ $value | humanizeDuration }}{{ end }}"
          description: "In mode enforce, Tollgate then forgets idle producers or refuses new ones. Search server.log for 'Tollgate expects': it says which, and names the application and the fix (docs/troubleshooting.md)."

      # The next three alerts go by what the agent has really done. An older agent lacks those
      # metrics, so there they take tollgate_heap_step and tollgate_heap_refused_requests_total.
      - alert: TollgateForgetsIdleProducers
        expr: >-
          last_over_time(tollgate_forgotten_idle_seconds[1d]) and on (job, instance) up == 0
            and on (job, instance) ALERTS{alertname="TollgateForgetsIdleProducers", alertstate="firing"}
          or tollgate_forgotten_idle_seconds >= 0 and on (job, instance) (
            tollgate_heap_step_taken
            or tollgate_heap_step and on (job, instance) tollgate_mode{mode="enforce"}) == 1
        labels: { severity: warning }
        annotations:
          summary: "Tollgate forgets producers that were idle for {{ $value | humanizeDuration }} on {{ $labels.instance }}"
          description: "Even packed, producer state fills its heap budget. Nobody is refused for it, but a retry after such a pause can write a duplicate. Search server.log for 'Tollgate forgets idle producers': it names the heaviest clients. Let each create one producer and reuse it, or give the broker more heap (docs/heap.md)."

      - alert: TollgateRefusesNewProducers
        expr: >-
          up == 0
            and on (job, instance) ALERTS{alertname="TollgateRefusesNewProducers", alertstate="firing"}
          or (increase(tollgate_refused_for_heap_requests_total[5m])
            or increase(tollgate_heap_refused_requests_total[5m])) > 0
          and on (job, instance) tollgate_mode{mode="enforce"}
        labels: { severity: critical }
        annotations:
          summary: "Tollgate refuses new producers to protect the heap of {{ $labels.instance }}"
          description: "Producer state grows too fast for the heap, although Tollgate packs what it can. Messages of refused producers fail after delivery.timeout.ms. Search server.log for 'Tollgate refuses new producers': it names the client and the fix for its kind of state. Or give the broker more heap. To end the refusals at once, set producer.id.quota.mode=pack: the heap can then fill, so stop the client next (docs/troubleshooting.md)."

      - alert: TollgateForgetsActiveProducers
        # The step also shows what was forgotten at startup, before the first scrape. The counter
        # also shows an eviction that ended between two scrapes.
        expr: >-
          up == 0
            and on (job, instance) ALERTS{alertname="TollgateForgetsActiveProducers", alertstate="firing"}
          or (tollgate_heap_step_taken
            or tollgate_heap_step and on (job, instance) tollgate_mode{mode="enforce"}) == 3
          or increase(tollgate_forgotten_early_entries_total[15m]) > 0
        labels: { severity: critical }
        annotations:
          summary: "Tollgate forgets active producers to protect the heap of {{ $labels.instance }}"
          description: "This is the last resort. Any retry of such a producer can write a duplicate or reorder messages. Search server.log for 'Tollgate forgets active producers': it names the topics. Stop the flood, or give the broker more heap: a follower needs as much as its leaders (docs/heap.md)."

      - alert: TollgateHeapUnprotected
        expr: >-
          up == 0
            and on (job, instance) ALERTS{alertname="TollgateHeapUnprotected", alertstate="firing"}
          or tollgate_heap_budget_bytes == 0
          or (tollgate_heap_used_bytes > tollgate_heap_budget_bytes
            unless on (job, instance) tollgate_mode{mode=~"enforce|pack"})
          or (tollgate_heap_step > 0 and on (job, instance) tollgate_mode{mode="pack"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Tollgate's heap budget has no effect on {{ $labels.instance }}"
          description: "Producer state can fill this heap. Stop the leak, or add heap. Only mode enforce with a producer.id.quota.heap.share above 0 bounds the state, but a switch can write duplicates and fail messages at once. So first run 'java -jar tollgate-kafka-agent.jar status' on that broker, and do what it says (docs/status.md)."

      - alert: TollgateNoMetrics
        expr: up{job="kafka"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Prometheus gets no metrics from {{ $labels.instance }}"
          description: "No new alert of Tollgate can fire for this node. Check that it runs, and look into its GC log: a broker whose heap is full stops answering (docs/out-of-memory.md)."

      - alert: TollgateNotRunning
        # Only brokers have the second metric. The agent does nothing on a controller.
        expr: up{job="kafka"} == 1 and on (job, instance) kafka_server_replicamanager_produceridcount unless on (job, instance) tollgate_mode
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Tollgate is not running on {{ $labels.instance }}"
          description: "Producer state can fill the heap of this broker, and its quotas are not enforced. server.log says why: search it for 'Tollgate'. If it has no such line, the agent is not loaded: look at KAFKA_OPTS."

      - alert: TollgatePartOff
        expr: tollgate_parts_off > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A part of Tollgate does not work on {{ $labels.instance }}"
          description: "The metric tollgate_parts_off_names says which. Search server.log since the last startup for 'ERROR Tollgate': the line says what that means. Most often this Kafka version needs a newer Tollgate release (docs/troubleshooting.md)."

      - alert: TollgateInternalErrors
        expr: increase(tollgate_faults_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Tollgate has internal errors on {{ $labels.instance }}"
          description: "Some requests may pass without a quota check. Nobody is refused for it. Report the stack trace that follows 'Tollgate internal error' in server.log."

      - alert: TollgateUserThrottled
        expr: rate(tollgate_user_throttled_requests_total[5m]) > 0 and on (job, instance) tollgate_mode{mode="enforce"}
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Tollgate throttles {{ $labels.user }} on {{ $labels.instance }}: too many new producer IDs"
          description: "Its quota has been used up for 15 minutes. Messages that waited longer than delivery.timeout.ms have failed. If the application makes a producer per message, fix the application. Otherwise raise the quota: server.log has the command."

      - alert: TollgateUserNearQuota
        expr: tollgate_user_admitted_producer_ids_per_hour > 0.8 * tollgate_user_quota_producer_ids_per_hour
        # Twice the window. When all clients of a user start at once, the rate stays high for an
        # hour. That needs no alert.
        for: 2h
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.user }} uses more than 80 % of its quota of new producer IDs on {{ $labels.instance }}"
          description: "At 100 % it is throttled. If the load is as expected, double the user's producer_ids_rate now (docs/quotas.md)."

      - alert: TollgateQuotasIgnored
        expr: tollgate_refused_quotas > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Tollgate ignores the quotas of {{ $value }} users on {{ $labels.instance }}"
          description: "Too many users have a quota of their own, so these users have the default quota. Raise producer.id.quota.max.users or producer.id.quota.max.memory.bytes, half of which is for users. Or remove the producer_ids_rate of users that are gone."

      - alert: TollgateTooManyUsers
        expr: increase(tollgate_overflow_lookups_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Tollgate cannot track more users on {{ $labels.instance }}"
          description: "Further users have no quota. Raise producer.id.quota.max.users or producer.id.quota.max.memory.bytes, half of which is for users."

      - alert: TollgateMemoryFull
        expr: increase(tollgate_evicted_filter_layers_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Tollgate has too little memory on {{ $labels.instance }}"
          description: "It forgets the oldest producer IDs of the largest users early. Producers that are still active may be charged again, and throttled. Raise producer.id.quota.max.memory.bytes."

      - alert: TollgateWindowTooShort
        expr: rate(tollgate_ghost_producer_ids_total[1h]) > 0.1 * rate(tollgate_admitted_producer_ids_total[1h])
        for: 1h
        labels: { severity: info }
        annotations:
          summary: "Tollgate forgets producer IDs too soon on {{ $labels.instance }}"
          description: "More than a tenth of the admitted producer IDs had been forgotten shortly before, so they were charged again. Double producer.id.quota.window.size.seconds."

      - alert: TollgateFalsePositives
        expr: tollgate_false_positive_ratio > 0.01
        for: 15m
        labels: { severity: info }
        annotations:
          summary: "Tollgate lets {{ $value | humanizePercentage }} of one user's new producer IDs pass uncharged on {{ $labels.instance }}"
          description: "This is more than ten times the default limit of 0.1 %, because a filter found no memory to grow. Raise producer.id.quota.max.memory.bytes."
