# Tollgate's metrics for the Prometheus JMX exporter (jmx_prometheus_javaagent 1.0.1).
# docs/metrics.md explains them. To start a broker with the exporter:
#   KAFKA_OPTS="-javaagent:tollgate-kafka-agent.jar \
#       -javaagent:jmx_prometheus_javaagent-1.0.1.jar=9404:kafka-jmx-exporter.yml"
# If your brokers already run the exporter, add these rules to its file, before any rule that
# matches everything. If the file has no rules yet, end them with "- pattern: '.*'", to keep its
# other metrics.
#
# Add the object names only if the file has includeObjectNames. Without that list, the exporter
# reads all beans. With it, only those in the list: ours alone would switch off all other metrics.
#
# Kafka quotes some user names in JMX with ObjectName.quote: they get quotation marks, \ before each
# \ " * and ?, and \n for a line break. The rules remove the quotation marks. The backslashes stay
# in the label, so that no two users have the same label.
includeObjectNames:
  - "kafka.server:type=ProducerIds,*"
  - "kafka.server:type=ReplicaManager,name=ProducerIdCount"
rules:
  # Kafka's own count of the producer IDs that the broker holds, one for each partition.
  - pattern: '^kafka.server<type=ReplicaManager, name=ProducerIdCount><>Value:'
    name: kafka_server_replicamanager_produceridcount
    type: GAUGE
    help: Producer IDs that the broker holds, counted once for each partition.

  # Per user.
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(.*)"|([^"]*))><>Known:'
    name: tollgate_user_known_requests_total
    type: COUNTER
    help: Requests whose producer ID was known.
    labels: &user { user: '$1$2' }
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(.*)"|([^"]*))><>Admitted:'
    name: tollgate_user_admitted_producer_ids_total
    type: COUNTER
    help: New producer IDs that were charged and admitted.
    labels: *user
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(.*)"|([^"]*))><>Throttled:'
    name: tollgate_user_throttled_requests_total
    type: COUNTER
    help: Requests refused because the quota was used up; in mode observe, producer IDs that would have been.
    labels: *user
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(.*)"|([^"]*))><>Delayed:'
    name: tollgate_user_delayed_requests_total
    type: COUNTER
    help: Requests that waited for a token and then passed.
    labels: *user
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(.*)"|([^"]*))><>ReRecorded:'
    name: tollgate_user_rerecorded_producer_ids_total
    type: COUNTER
    help: Known producer IDs that were recorded again, uncharged.
    labels: *user
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(.*)"|([^"]*))><>LivePids:'
    name: tollgate_user_live_producer_ids
    type: GAUGE
    help: Producer IDs that Tollgate remembers now.
    labels: *user
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(.*)"|([^"]*))><>Rate:'
    name: tollgate_user_admitted_producer_ids_per_hour
    type: GAUGE
    help: Producer IDs admitted per hour, over the last window.
    labels: *user
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(.*)"|([^"]*))><>Tokens:'
    name: tollgate_user_tokens
    type: GAUGE
    help: New producer IDs that the user may bring at once now.
    labels: *user
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(.*)"|([^"]*))><>Layers:'
    name: tollgate_user_filter_layers
    type: GAUGE
    help: Layers of the filter.
    labels: *user
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(.*)"|([^"]*))><>Bytes:'
    name: tollgate_user_filter_bytes
    type: GAUGE
    help: Native memory of the filter.
    labels: *user
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(.*)"|([^"]*))><>GhostHits:'
    name: tollgate_user_ghost_producer_ids_total
    type: COUNTER
    help: Producer IDs that came back right after they were forgotten.
    labels: *user
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(.*)"|([^"]*))><>QuotaPerHour:'
    name: tollgate_user_quota_producer_ids_per_hour
    type: GAUGE
    help: The quota in force, in new producer IDs per hour.
    labels: *user
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(.*)"|([^"]*))><>Fill:'
    name: tollgate_user_filter_fill_ratio
    type: GAUGE
    help: How full the newest layer is.
    labels: *user
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(.*)"|([^"]*))><>FalsePositiveRate:'
    name: tollgate_user_false_positive_ratio
    type: GAUGE
    help: Share of new producer IDs that pass as known, uncharged.
    labels: *user

  # Sums over all users. Tokens and QuotaPerHour have no sum.
  - pattern: '^kafka.server<type=ProducerIds><>Known:'
    name: tollgate_known_requests_total
    type: COUNTER
    help: Requests whose producer ID was known.
  - pattern: '^kafka.server<type=ProducerIds><>Admitted:'
    name: tollgate_admitted_producer_ids_total
    type: COUNTER
    help: New producer IDs that were charged and admitted.
  - pattern: '^kafka.server<type=ProducerIds><>Throttled:'
    name: tollgate_throttled_requests_total
    type: COUNTER
    help: Requests refused because the quota was used up; in mode observe, producer IDs that would have been.
  - pattern: '^kafka.server<type=ProducerIds><>Delayed:'
    name: tollgate_delayed_requests_total
    type: COUNTER
    help: Requests that waited for a token and then passed.
  - pattern: '^kafka.server<type=ProducerIds><>ReRecorded:'
    name: tollgate_rerecorded_producer_ids_total
    type: COUNTER
    help: Known producer IDs that were recorded again, uncharged.
  - pattern: '^kafka.server<type=ProducerIds><>LivePids:'
    name: tollgate_live_producer_ids
    type: GAUGE
    help: Producer IDs that Tollgate remembers now.
  - pattern: '^kafka.server<type=ProducerIds><>Rate:'
    name: tollgate_admitted_producer_ids_per_hour
    type: GAUGE
    help: Producer IDs admitted per hour, over the last window.
  - pattern: '^kafka.server<type=ProducerIds><>Layers:'
    name: tollgate_filter_layers
    type: GAUGE
    help: Layers of the filter.
  - pattern: '^kafka.server<type=ProducerIds><>Bytes:'
    name: tollgate_filter_bytes
    type: GAUGE
    help: Native memory of the filter.
  - pattern: '^kafka.server<type=ProducerIds><>GhostHits:'
    name: tollgate_ghost_producer_ids_total
    type: COUNTER
    help: Producer IDs that came back right after they were forgotten.
  - pattern: '^kafka.server<type=ProducerIds><>Fill:'
    name: tollgate_filter_fill_ratio
    type: GAUGE
    help: How full the newest layer is.
  - pattern: '^kafka.server<type=ProducerIds><>FalsePositiveRate:'
    name: tollgate_false_positive_ratio
    type: GAUGE
    help: Share of new producer IDs that pass as known, uncharged.
  - pattern: '^kafka.server<type=ProducerIds><>Principals:'
    name: tollgate_users
    type: GAUGE
    help: Users that Tollgate remembers now.
  - pattern: '^kafka.server<type=ProducerIds><>OverflowPrincipals:'
    name: tollgate_overflow_lookups_total
    type: COUNTER
    help: Lookups of users that found no room, and so have no quota.
  - pattern: '^kafka.server<type=ProducerIds><>EvictedLayers:'
    name: tollgate_evicted_filter_layers_total
    type: COUNTER
    help: Filter layers dropped early because memory was full.
  - pattern: '^kafka.server<type=ProducerIds><>MemoryBytes:'
    name: tollgate_memory_bytes
    type: GAUGE
    help: Native memory of the engine.
  - pattern: '^kafka.server<type=ProducerIds><>DefaultQuotaPerHour:'
    name: tollgate_default_quota_producer_ids_per_hour
    type: GAUGE
    help: The quota of users without their own quota, in new producer IDs per hour.
  - pattern: '^kafka.server<type=ProducerIds><>OwnQuotas:'
    name: tollgate_own_quotas
    type: GAUGE
    help: Users with their own quota.
  - pattern: '^kafka.server<type=ProducerIds><>RefusedQuotas:'
    name: tollgate_refused_quotas
    type: GAUGE
    help: Users whose own quota is ignored because there is no room for it.
  - pattern: '^kafka.server<type=ProducerIds><>DelayedNow:'
    name: tollgate_waiting_requests
    type: GAUGE
    help: Requests that wait for a token now.
  - pattern: '^kafka.server<type=ProducerIds><>DelayedBytesNow:'
    name: tollgate_waiting_bytes
    type: GAUGE
    help: Heap that waiting requests use.
  - pattern: '^kafka.server<type=ProducerIds><>RefusedDelays:'
    name: tollgate_refused_delays_total
    type: COUNTER
    help: Requests refused because too many were waiting.
  - pattern: '^kafka.server<type=ProducerIds><>UnchargedTransactionalIds:'
    name: tollgate_uncharged_transactional_ids_total
    type: COUNTER
    help: New transactional IDs that passed over the quota, because their clients cannot wait.
  - pattern: '^kafka.server<type=ProducerIds><>Faults:'
    name: tollgate_faults_total
    type: COUNTER
    help: Internal errors of the agent. A request that has one passes without a quota check.
  - pattern: '^kafka.server<type=ProducerIds><>Mode: (.*)'
    name: tollgate_mode
    type: GAUGE
    help: Always 1. The label has the mode.
    labels: { mode: '$1' }
    value: 1
