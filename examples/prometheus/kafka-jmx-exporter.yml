# Tollgate's metrics for the Prometheus JMX exporter (jmx_prometheus_javaagent 1.0.1).
# docs/metrics.md explains them. To start a broker with the exporter:
#   KAFKA_OPTS="-javaagent:tollgate-kafka-agent.jar \
#       -javaagent:jmx_prometheus_javaagent-1.0.1.jar=9404:kafka-jmx-exporter.yml"
# If your brokers already run the exporter, add these rules to its file, before any rule that
# matches everything. If the file has no rules yet, end them with "- pattern: '.*'", to keep its
# other metrics.
#
# Add the object names only if the file has includeObjectNames, or the older whitelistObjectNames.
# Add them to that list. Without a list, the exporter reads all beans. With one, only those in the
# list: ours alone would switch off all other metrics.
#
# Kafka quotes some user names in JMX with ObjectName.quote: they get quotation marks, \ before each
# \ " * and ?, and \n for a line break. The rules remove the quotation marks. The backslashes stay
# in a user's label, so that no two users have the same label. The quota of a client ID has the name
# that its operator typed, unless that has more than six such characters.
includeObjectNames:
  - "kafka.server:type=ProducerIds,*"
  - "kafka.server:type=ReplicaManager,name=ProducerIdCount"
rules:
  # Kafka's own count of the producer IDs that the broker holds, one for each partition.
  - pattern: '^kafka.server<type=ReplicaManager, name=ProducerIdCount><>Value:'
    name: kafka_server_replicamanager_produceridcount
    type: GAUGE
    help: Producer IDs that the broker holds, counted once for each partition.

  - pattern: '^kafka.server<type=ProducerIds, leak=\d+><>Source: (.*)\t(.*)\t(.*)'
    name: tollgate_leak
    type: GAUGE
    help: One series for each client that leaks producers.
    labels: { user: '$1', client_id: '$2', topic: '$3' }
    value: 1

  # Generated from here on by scripts/generate: the rules for each user, then those for the sums.
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(client\.id [^\\]*)(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?"|"(.*)"|([^"]*))><>Known:'
    name: tollgate_user_known_requests_total
    type: COUNTER
    help: "Requests whose producer ID was used within the window."
    labels: { user: '$1$2$3$4$5$6$7$8$9' }
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(client\.id [^\\]*)(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?"|"(.*)"|([^"]*))><>Admitted:'
    name: tollgate_user_admitted_producer_ids_total
    type: COUNTER
    help: "New producer IDs that were charged to the quota."
    labels: { user: '$1$2$3$4$5$6$7$8$9' }
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(client\.id [^\\]*)(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?"|"(.*)"|([^"]*))><>Throttled:'
    name: tollgate_user_throttled_requests_total
    type: COUNTER
    help: "Requests refused because the quota was used up. In the modes pack and observe: producer IDs that would have been refused."
    labels: { user: '$1$2$3$4$5$6$7$8$9' }
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(client\.id [^\\]*)(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?"|"(.*)"|([^"]*))><>Delayed:'
    name: tollgate_user_delayed_requests_total
    type: COUNTER
    help: "Requests that waited for a token and then passed (producer.id.quota.max.delay.ms)."
    labels: { user: '$1$2$3$4$5$6$7$8$9' }
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(client\.id [^\\]*)(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?"|"(.*)"|([^"]*))><>ReRecorded:'
    name: tollgate_user_rerecorded_producer_ids_total
    type: COUNTER
    help: "Producer IDs that were recorded again, without a charge. Also those of new transactional IDs, and those that a client ID's quota has admitted. A jump after a restart or a leader change is normal."
    labels: { user: '$1$2$3$4$5$6$7$8$9' }
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(client\.id [^\\]*)(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?"|"(.*)"|([^"]*))><>LivePids:'
    name: tollgate_user_live_producer_ids
    type: GAUGE
    help: "Producer IDs remembered now. Exact up to 64, an estimate above. A new transactional ID counts twice."
    labels: { user: '$1$2$3$4$5$6$7$8$9' }
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(client\.id [^\\]*)(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?"|"(.*)"|([^"]*))><>Rate:'
    name: tollgate_user_admitted_producer_ids_per_hour
    type: GAUGE
    help: "New producer IDs admitted per hour, over the last window. The quota caps it in the modes pack and observe, too."
    labels: { user: '$1$2$3$4$5$6$7$8$9' }
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(client\.id [^\\]*)(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?"|"(.*)"|([^"]*))><>Tokens:'
    name: tollgate_user_tokens
    type: GAUGE
    help: "New producer IDs that may come at once now. NaN without a quota, and in the sums. 0 is normal after many clients have restarted."
    labels: { user: '$1$2$3$4$5$6$7$8$9' }
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(client\.id [^\\]*)(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?"|"(.*)"|([^"]*))><>Layers:'
    name: tollgate_user_filter_layers
    type: GAUGE
    help: "Live layers of the filter. A user with up to 64 producer IDs needs none."
    labels: { user: '$1$2$3$4$5$6$7$8$9' }
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(client\.id [^\\]*)(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?"|"(.*)"|([^"]*))><>Bytes:'
    name: tollgate_user_filter_bytes
    type: GAUGE
    help: "Bytes held for the user and its producer IDs. They are outside the Java heap."
    labels: { user: '$1$2$3$4$5$6$7$8$9' }
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(client\.id [^\\]*)(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?"|"(.*)"|([^"]*))><>GhostHits:'
    name: tollgate_user_ghost_producer_ids_total
    type: COUNTER
    help: "Producer IDs that were charged again, because they came back just after the window had ended."
    labels: { user: '$1$2$3$4$5$6$7$8$9' }
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(client\.id [^\\]*)(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?"|"(.*)"|([^"]*))><>QuotaPerHour:'
    name: tollgate_user_quota_producer_ids_per_hour
    type: GAUGE
    help: "The quota in force, in new producer IDs per hour. NaN without a quota, and in the sums."
    labels: { user: '$1$2$3$4$5$6$7$8$9' }
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(client\.id [^\\]*)(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?"|"(.*)"|([^"]*))><>Fill:'
    name: tollgate_user_filter_fill_ratio
    type: GAUGE
    help: "How full the newest layer or the table is, from 0 to 1. In the sums, the highest of any user."
    labels: { user: '$1$2$3$4$5$6$7$8$9' }
  - pattern: '^kafka.server<type=ProducerIds, user=(?:"(client\.id [^\\]*)(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?(?:\\([^n][^\\]*))?"|"(.*)"|([^"]*))><>FalsePositiveRate:'
    name: tollgate_user_false_positive_ratio
    type: GAUGE
    help: "The fraction of new producer IDs that would pass as known now, without a charge. In the sums, the highest of any user."
    labels: { user: '$1$2$3$4$5$6$7$8$9' }
  - pattern: '^kafka.server<type=ProducerIds><>Known:'
    name: tollgate_known_requests_total
    type: COUNTER
    help: "Requests whose producer ID was used within the window."
  - pattern: '^kafka.server<type=ProducerIds><>Admitted:'
    name: tollgate_admitted_producer_ids_total
    type: COUNTER
    help: "New producer IDs that were charged to the quota."
  - pattern: '^kafka.server<type=ProducerIds><>Throttled:'
    name: tollgate_throttled_requests_total
    type: COUNTER
    help: "Requests refused because the quota was used up. In the modes pack and observe: producer IDs that would have been refused."
  - pattern: '^kafka.server<type=ProducerIds><>Delayed:'
    name: tollgate_delayed_requests_total
    type: COUNTER
    help: "Requests that waited for a token and then passed (producer.id.quota.max.delay.ms)."
  - pattern: '^kafka.server<type=ProducerIds><>ReRecorded:'
    name: tollgate_rerecorded_producer_ids_total
    type: COUNTER
    help: "Producer IDs that were recorded again, without a charge. Also those of new transactional IDs, and those that a client ID's quota has admitted. A jump after a restart or a leader change is normal."
  - pattern: '^kafka.server<type=ProducerIds><>LivePids:'
    name: tollgate_live_producer_ids
    type: GAUGE
    help: "Producer IDs remembered now. Exact up to 64, an estimate above. A new transactional ID counts twice."
  - pattern: '^kafka.server<type=ProducerIds><>Rate:'
    name: tollgate_admitted_producer_ids_per_hour
    type: GAUGE
    help: "New producer IDs admitted per hour, over the last window. The quota caps it in the modes pack and observe, too."
  - pattern: '^kafka.server<type=ProducerIds><>Layers:'
    name: tollgate_filter_layers
    type: GAUGE
    help: "Live layers of the filter. A user with up to 64 producer IDs needs none."
  - pattern: '^kafka.server<type=ProducerIds><>Bytes:'
    name: tollgate_filter_bytes
    type: GAUGE
    help: "Bytes held for the user and its producer IDs. They are outside the Java heap."
  - pattern: '^kafka.server<type=ProducerIds><>GhostHits:'
    name: tollgate_ghost_producer_ids_total
    type: COUNTER
    help: "Producer IDs that were charged again, because they came back just after the window had ended."
  - pattern: '^kafka.server<type=ProducerIds><>Fill:'
    name: tollgate_filter_fill_ratio
    type: GAUGE
    help: "How full the newest layer or the table is, from 0 to 1. In the sums, the highest of any user."
  - pattern: '^kafka.server<type=ProducerIds><>FalsePositiveRate:'
    name: tollgate_false_positive_ratio
    type: GAUGE
    help: "The fraction of new producer IDs that would pass as known now, without a charge. In the sums, the highest of any user."
  - pattern: '^kafka.server<type=ProducerIds><>Principals:'
    name: tollgate_users
    type: GAUGE
    help: "Users remembered now."
  - pattern: '^kafka.server<type=ProducerIds><>OverflowPrincipals:'
    name: tollgate_overflow_lookups_total
    type: COUNTER
    help: "Times that a user did not fit within the user or memory limit. It had no quota then."
  - pattern: '^kafka.server<type=ProducerIds><>EvictedLayers:'
    name: tollgate_evicted_filter_layers_total
    type: COUNTER
    help: "Layers that were forgotten early to stay within producer.id.quota.max.memory.bytes. Their producer IDs count as new again."
  - pattern: '^kafka.server<type=ProducerIds><>MemoryBytes:'
    name: tollgate_memory_bytes
    type: GAUGE
    help: "Bytes that the whole engine holds now, never more than producer.id.quota.max.memory.bytes. They are outside the Java heap."
  - pattern: '^kafka.server<type=ProducerIds><>DefaultQuotaPerHour:'
    name: tollgate_default_quota_producer_ids_per_hour
    type: GAUGE
    help: "The quota of users without one of their own. NaN: no limit."
  - pattern: '^kafka.server<type=ProducerIds><>OwnQuotas:'
    name: tollgate_own_quotas
    type: GAUGE
    help: "Users with a quota of their own."
  - pattern: '^kafka.server<type=ProducerIds><>RefusedQuotas:'
    name: tollgate_refused_quotas
    type: GAUGE
    help: "Users whose own quota is ignored, because too many users have one. The default quota applies to them."
  - pattern: '^kafka.server<type=ProducerIds><>IgnoredAddresses:'
    name: tollgate_ignored_addresses_total
    type: COUNTER
    help: "Times that there was no memory to count a user's new producer IDs by address. One client can then use up the quota of its user. If it grows, raise producer.id.quota.max.memory.bytes."
  - pattern: '^kafka.server<type=ProducerIds><>DroppedOldProducers:'
    name: tollgate_dropped_old_producers_total
    type: COUNTER
    help: "Times that up to 64 IDs left the record of old producers, because it was full. They may count as new if they come back."
  - pattern: '^kafka.server<type=ProducerIds><>DroppedClientCounts:'
    name: tollgate_dropped_client_counts_total
    type: COUNTER
    help: "Times that an application lost its counts of new or waiting producers, for lack of memory."
  - pattern: '^kafka.server<type=ProducerIds><>RefusedForQuota:'
    name: tollgate_refused_for_quota_requests_total
    type: COUNTER
    help: "Like Throttled, but only the requests that were really refused."
  - pattern: '^kafka.server<type=ProducerIds><>DelayedNow:'
    name: tollgate_waiting_requests
    type: GAUGE
    help: "Requests that wait for a token now."
  - pattern: '^kafka.server<type=ProducerIds><>DelayedBytesNow:'
    name: tollgate_waiting_bytes
    type: GAUGE
    help: "Heap memory of the requests that wait for a token now."
  - pattern: '^kafka.server<type=ProducerIds><>RefusedDelays:'
    name: tollgate_refused_delays_total
    type: COUNTER
    help: "Requests refused because too many were waiting already. If it grows, raise producer.id.quota.max.delayed.requests and .bytes, or shorten the delay. MaxHeldConnections limits them, too."
  - pattern: '^kafka.server<type=ProducerIds><>HeldConnections:'
    name: tollgate_held_connections
    type: GAUGE
    help: "Connections that are muted now for a refusal or a delay."
  - pattern: '^kafka.server<type=ProducerIds><>MaxHeldConnections:'
    name: tollgate_max_held_connections
    type: GAUGE
    help: "The most connections that refusals and delays may mute."
  - pattern: '^kafka.server<type=ProducerIds><>ShortenedThrottles:'
    name: tollgate_shortened_throttles_total
    type: COUNTER
    help: "Refusals that muted their connection briefly or not at all, because too many were muted."
  - pattern: '^kafka.server<type=ProducerIds><>WaitersWithoutTurn:'
    name: tollgate_waiters_without_turn_total
    type: COUNTER
    help: "Refusals without a turn of their own, because over 1,000 users, or over 128 addresses of one, were waiting. Those producers may need more retries."
  - pattern: '^kafka.server<type=ProducerIds><>UnchargedTransactionalIds:'
    name: tollgate_uncharged_transactional_ids_total
    type: COUNTER
    help: "Transactional producers that passed over the quota, because a longer wait could cost their clients an open transaction. If it grows, make the client reuse its IDs."
  - pattern: '^kafka.server<type=ProducerIds><>HeapLimitPercent:'
    name: tollgate_heap_limit_percent
    type: GAUGE
    help: "How close the broker is to refusing producers, which begins at 100. It is the higher of two percentages: that of the state that cannot leave the heap, and DiskLimitPercent. In mode observe, entries do not count."
  - pattern: '^kafka.server<type=ProducerIds><>DiskLimitPercent:'
    name: tollgate_disk_limit_percent
    type: GAUGE
    help: "How close the fullest disk is to taking no more entries, which happens at 100. It is 0 while a broker without the agent could hold all producer state."
  - pattern: '^kafka.server<type=ProducerIds><>HeapTopSource: (.*)\t(.*)\t(.*)'
    name: tollgate_top_source
    type: GAUGE
    help: "The user, the client ID and the topic that status names. In Prometheus, they are the labels user, client_id and topic of one series. Only a leak has a client_id. Another label is missing if nothing stands out."
    labels: { user: '$1', client_id: '$2', topic: '$3' }
    value: 1
  - pattern: '^kafka.server<type=ProducerIds><>HeapBudgetBytes:'
    name: tollgate_heap_budget_bytes
    type: GAUGE
    help: "The heap budget for producer state (producer.id.quota.heap.share). 0 if it is off."
  - pattern: '^kafka.server<type=ProducerIds><>HeapUsedBytes:'
    name: tollgate_heap_used_bytes
    type: GAUGE
    help: "Heap used by producer state: entries that are not on disk, transactions, verifications and transactional IDs."
  - pattern: '^kafka.server<type=ProducerIds><>UnpackedBytes:'
    name: tollgate_unpacked_bytes
    type: GAUGE
    help: "Heap used by unpacked entries."
  - pattern: '^kafka.server<type=ProducerIds><>TransactionBytes:'
    name: tollgate_transaction_bytes
    type: GAUGE
    help: "Heap used by open transactions and verifications."
  - pattern: '^kafka.server<type=ProducerIds><>TransactionalIdBytes:'
    name: tollgate_transactional_id_bytes
    type: GAUGE
    help: "Heap used by the transactional IDs on this broker's coordinator."
  - pattern: '^kafka.server<type=ProducerIds><>HeapFailoverBytes:'
    name: tollgate_heap_failover_bytes
    type: GAUGE
    help: "The transaction state that a coordinator failover would add. HeapLimitPercent counts it, and HeapUsedBytes does not."
  - pattern: '^kafka.server<type=ProducerIds><>PackedEntries:'
    name: tollgate_packed_entries
    type: GAUGE
    help: "Entries of producers that are packed, in the heap or on disk. Kafka still finds each of them."
  - pattern: '^kafka.server<type=ProducerIds><>PackedTransactionalIds:'
    name: tollgate_packed_transactional_ids
    type: GAUGE
    help: "Finished transactional IDs that are packed. Kafka still finds each of them."
  - pattern: '^kafka.server<type=ProducerIds><>PackedBytes:'
    name: tollgate_packed_bytes
    type: GAUGE
    help: "Heap used by packed entries, and by the index of those on disk."
  - pattern: '^kafka.server<type=ProducerIds><>Unpacked:'
    name: tollgate_unpacked_entries_total
    type: COUNTER
    help: "Times that Kafka looked up a packed entry."
  - pattern: '^kafka.server<type=ProducerIds><>StoredEntries:'
    name: tollgate_stored_entries
    type: GAUGE
    help: "Packed entries that are on disk, in the store."
  - pattern: '^kafka.server<type=ProducerIds><>StoreBytes:'
    name: tollgate_store_bytes
    type: GAUGE
    help: "The size of the store's files in the log directories."
  - pattern: '^kafka.server<type=ProducerIds><>StoreWrittenBytes:'
    name: tollgate_store_written_bytes_total
    type: COUNTER
    help: "Bytes written to the store."
  - pattern: '^kafka.server<type=ProducerIds><>StoreBlocked:'
    name: tollgate_store_blocked
    type: GAUGE
    help: "1 while entries cannot move to a disk: a write to the store failed or found no space within the last minute, and none has worked on that disk since."
  - pattern: '^kafka.server<type=ProducerIds><>PackedFileBytes:'
    name: tollgate_packed_file_bytes
    type: GAUGE
    help: "The size of the OFFSET.tollgate files beside Kafka's snapshots. Those that the store reads also count in StoreBytes."
  - pattern: '^kafka.server<type=ProducerIds><>DiskBytes:'
    name: tollgate_disk_bytes
    type: GAUGE
    help: "Disk space used by producer state: the store, the OFFSET.tollgate files, and Kafka's snapshots of the partitions that have such files."
  - pattern: '^kafka.server<type=ProducerIds><>HeapStep:'
    name: tollgate_heap_step
    type: GAUGE
    help: "2 while new producers are refused for the heap, and otherwise 0. In the modes pack and observe, it shows what enforce would do, but observe ignores entries."
  - pattern: '^kafka.server<type=ProducerIds><>HeapStepTaken:'
    name: tollgate_heap_step_taken
    type: GAUGE
    help: "Like HeapStep, but in each mode only what the agent has really done within the last 15 minutes."
  - pattern: '^kafka.server<type=ProducerIds><>HeapNextStep:'
    name: tollgate_heap_next_step
    type: GAUGE
    help: "2 if the forecast expects refusals, and otherwise 0."
  - pattern: '^kafka.server<type=ProducerIds><>HeapNextStepSeconds:'
    name: tollgate_heap_next_step_seconds
    type: GAUGE
    help: "The time until refusals begin. -1 without a forecast, so check HeapLimitPercent too. 0 while HeapStep is 2."
  - pattern: '^kafka.server<type=ProducerIds><>DiskNextStepSeconds:'
    name: tollgate_disk_next_step_seconds
    type: GAUGE
    help: "Like HeapNextStepSeconds if the forecast expects a disk to fill before the heap, and otherwise -1."
  - pattern: '^kafka.server<type=ProducerIds><>Forgotten:'
    name: tollgate_forgotten_entries_total
    type: COUNTER
    help: "Producer entries that the broker has lost, because it could neither load their file nor rebuild them from the log. The count may be too high."
  - pattern: '^kafka.server<type=ProducerIds><>BeyondStockLimit:'
    name: tollgate_beyond_stock_limit
    type: GAUGE
    help: "1 while the broker depends on the agent: it has packed more producer state than a stock broker could hold."
  - pattern: '^kafka.server<type=ProducerIds><>RemovalIdleSeconds:'
    name: tollgate_removal_idle_seconds
    type: GAUGE
    help: "The shortest idle time of the producers that a restart without the agent would forget. -1 if it would forget none."
  - pattern: '^kafka.server<type=ProducerIds><>RemovalHeapBytes:'
    name: tollgate_removal_heap_bytes
    type: GAUGE
    help: "The heap that this broker would need without the agent to load its transactional IDs. 0 if its own is enough."
  - pattern: '^kafka.server<type=ProducerIds><>HeapRefusals:'
    name: tollgate_heap_refused_requests_total
    type: COUNTER
    help: "Requests refused because the heap was in danger. Throttled does not count them. In mode pack: the requests that would have been refused. In mode observe: only those for transactions, transactional IDs or sensors."
  - pattern: '^kafka.server<type=ProducerIds><>RefusedForHeap:'
    name: tollgate_refused_for_heap_requests_total
    type: COUNTER
    help: "Requests that were refused for the heap or for a full disk. Only mode enforce refuses any."
  - pattern: '^kafka.server<type=ProducerIds><>HeapSharedAccounts:'
    name: tollgate_heap_shared_accounts_total
    type: COUNTER
    help: "Times that a user or an address was counted together with others, because too many were tracked. If it grows while HeapRefusals does, clients that do not leak may be refused."
  - pattern: '^kafka.server<type=ProducerIds><>ClientSensorBytes:'
    name: tollgate_client_sensor_bytes
    type: GAUGE
    help: "Heap used by the sensors of Kafka's client quotas and client telemetry. HeapUsedBytes does not count them."
  - pattern: '^kafka.server<type=ProducerIds><>ExpiredClientSensors:'
    name: tollgate_expired_client_sensors_total
    type: COUNTER
    help: "Idle sensors of client quotas, and any of client telemetry, that were removed early. This weakens no quota."
  - pattern: '^kafka.server<type=ProducerIds><>Faults:'
    name: tollgate_faults_total
    type: COUNTER
    help: "Internal errors of the agent. A request that has one passes unchecked."
  - pattern: '^kafka.server<type=ProducerIds><>PartsOff:'
    name: tollgate_parts_off
    type: GAUGE
    help: "Parts of the agent that do not work on this broker, mostly because its Kafka lacks something."
  - pattern: '^kafka.server<type=ProducerIds><>PartsOffNames: (.*)'
    name: tollgate_parts_off_names
    type: GAUGE
    help: "The names of the parts that do not work, with commas between them, or none."
    labels: { parts_off_names: '$1' }
    value: 1
  - pattern: '^kafka.server<type=ProducerIds><>Mode: (.*)'
    name: tollgate_mode
    type: GAUGE
    help: "The mode in force: enforce, pack, observe or off."
    labels: { mode: '$1' }
    value: 1
  - pattern: '^kafka.server<type=ProducerIds><>Version: (.*)'
    name: tollgate_version
    type: GAUGE
    help: "The agent's version."
    labels: { version: '$1' }
    value: 1
  - pattern: '^kafka.server<type=ProducerIds><>Commit: (.*)'
    name: tollgate_commit
    type: GAUGE
    help: "The commit that the agent was built from, or unknown."
    labels: { commit: '$1' }
    value: 1
