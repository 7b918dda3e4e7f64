/* The names that the manual shows outside its programs. */
#include <tollgate.h>

int main(void) {
    (void)tollgate_config_set_window_ms; (void)tollgate_config_set_layers;
    (void)tollgate_config_set_default_key_limit; (void)tollgate_config_set_default_quota;
    (void)tollgate_config_set_limiter; (void)tollgate_config_set_max_throttle_ms;
    (void)tollgate_config_set_false_positive_rate; (void)tollgate_config_set_max_principals;
    (void)tollgate_config_set_max_memory_bytes; (void)tollgate_config_set_monotonic_clock;
    (void)tollgate_config_set_seed; (void)tollgate_config_size; (void)tollgate_engine_new;
    (void)tollgate_snapshot_new; (void)tollgate_snapshot_bytes; (void)tollgate_snapshot_write;
    (void)tollgate_engine_restore; (void)tollgate_engine_restore_file; (void)tollgate_intern;
    (void)tollgate_principal_name; (void)tollgate_list_principals;
    (void)tollgate_key_of; (void)tollgate_track; (void)tollgate_track_from;
    (void)tollgate_track_many; (void)tollgate_track_many_from; (void)tollgate_contains;
    (void)tollgate_touch; (void)tollgate_remember; (void)tollgate_forget; (void)tollgate_refusal;
    (void)tollgate_wait_ms; (void)tollgate_wait_ms_from; (void)tollgate_set_key_limit;
    (void)tollgate_clear_key_limit; (void)tollgate_set_default_key_limit;
    (void)tollgate_read_key_limit; (void)tollgate_set_quota; (void)tollgate_set_unlimited;
    (void)tollgate_clear_quota; (void)tollgate_set_default_quota;
    (void)tollgate_clear_default_quota; (void)tollgate_read_stats; (void)tollgate_read_totals;
    (void)tollgate_list_sources; (void)tollgate_read_ignored_sources;
    (void)tollgate_read_refused_for_memory; (void)tollgate_sweep; (void)tollgate_key_limiter_check;
    (void)tollgate_key_limiter_insert; (void)tollgate_key_limiter_is_active;
    (void)tollgate_key_limiter_forget; (void)tollgate_key_limiter_reset;
    (void)tollgate_key_limiter_set_quota; (void)tollgate_key_limiter_set_key_limit;
    (void)tollgate_key_limiter_set_default_quota; (void)tollgate_key_limiter_set_default_key_limit;
    (void)tollgate_key_limiter_read_usage; (void)tollgate_key_limiter_for_each_tenant;
    (void)tollgate_key_limiter_tenants; (void)tollgate_key_limiter_memory_bytes;
    (void)tollgate_key_limiter_refused_for_room; (void)tollgate_key_limiter_save;
    (void)tollgate_key_limiter_restore_file; (void)tollgate_key_limiter_config_set_key_limit;
    (void)tollgate_key_limiter_config_set_quota; (void)tollgate_key_limiter_config_set_max_tenants;
    (void)tollgate_key_limiter_config_set_max_memory_bytes;
    (void)tollgate_key_limiter_config_set_clock; (void)tollgate_bloom_filter_insert;
    (void)tollgate_bloom_filter_contains; (void)tollgate_bloom_filter_lost_keys;
    (void)tollgate_bloom_filter_save; (void)tollgate_bloom_filter_restore_file;
    (void)tollgate_windowed_rate_new; (void)tollgate_gcra_new; (void)tollgate_token_bucket_new;
    (void)tollgate_dispatch_estimator_new; (void)tollgate_dispatch_estimator_average;
    (void)tollgate_dispatch_estimator_record_push; (void)tollgate_dispatch_estimator_entries_to_read;
    (void)tollgate_bloom_filter_insert_many; (void)tollgate_bloom_filter_contains_many;
    (void)tollgate_bloom_filter_new_with; (void)tollgate_key_limiter_check_many;
    (void)tollgate_decision_retry_after_ms; (void)tollgate_has_place; (void)tollgate_engine_save;
    (void)tollgate_key_limiter_insert_many; (void)tollgate_config_set_clock_kind;
    (void)tollgate_key_limiter_config_set_clock_kind;
    (void)TOLLGATE_CLOCK_KIND_REAL; (void)TOLLGATE_CLOCK_KIND_EVENT_TIME;
    (void)TOLLGATE_NO_KEY_LIMIT; (void)TOLLGATE_MAX_TIME_MS; (void)TOLLGATE_KIND_FAULT;
    (void)TOLLGATE_REASON_OVERFLOW;
}
