/**
 * Metrics that the Grafana dashboards of TiKV and PD (TiKV-Details, TiKV-Summary, PD) use but Tessera does not export.
 * They are grouped by reason, and each reason names an alternative.
 */
export const NOT_SERVED: Readonly<Record<string, string>> = {
  'Tessera has no in-memory engine in front of the storage engine. For the block cache hit rate, see `tikv_engine_cache_efficiency`.': `
    tikv_in_memory_engine_auto_load_evict_cached_region_coprocessor_requests
    tikv_in_memory_engine_auto_load_evict_cached_region_mvcc_amplification
    tikv_in_memory_engine_auto_load_evict_top_region_coprocessor_requests
    tikv_in_memory_engine_auto_load_evict_top_region_mvcc_amplification tikv_in_memory_engine_cache_count
    tikv_in_memory_engine_eviction_duration_secs tikv_in_memory_engine_flow tikv_in_memory_engine_gc_duration_secs
    tikv_in_memory_engine_gc_filtered tikv_in_memory_engine_kv_operations tikv_in_memory_engine_load_duration_secs
    tikv_in_memory_engine_locate tikv_in_memory_engine_memory_usage_bytes tikv_in_memory_engine_newest_safe_point
    tikv_in_memory_engine_oldest_safe_point tikv_in_memory_engine_prepare_for_write_duration_seconds
    tikv_in_memory_engine_seek_duration tikv_in_memory_engine_snapshot_acquire_failed_reason_count
    tikv_in_memory_engine_transfer_leader_warmup_total tikv_in_memory_engine_write_duration_seconds
    tikv_safe_point_gap_with_in_memory_engine tikv_snapshot_type_count
  `,
  'Apart from its reader threads, a store serves requests on one event loop, without workers or queues between them. See `nodejs_eventloop_lag_seconds` for scheduling delay and `tikv_thread_cpu_seconds_total` for CPU usage.': `
    pd_core_acquire_regions_lock_wait_duration_seconds pd_core_region_heartbeat_breakdown_handle_duration_seconds
    pd_ratelimit_runner_failed_tasks_total pd_ratelimit_runner_pending_tasks
    pd_ratelimit_runner_task_max_waiting_duration_seconds tikv_backup_softlimit
    tikv_backup_thread_pool_size tikv_batch_system_fsm_count_per_poll tikv_batch_system_fsm_poll_rounds
    tikv_batch_system_fsm_poll_seconds tikv_batch_system_fsm_reschedule_total
    tikv_batch_system_fsm_schedule_wait_seconds tikv_broadcast_normal_duration_seconds tikv_channel_full_total
    tikv_coprocessor_semaphore_wait_time_duration_seconds tikv_coprocessor_waiting_for_semaphore
    tikv_futurepool_handled_task_total tikv_futurepool_pending_task_total
    tikv_grpc_batch_commands_wait_duration_seconds tikv_multilevel_level0_chance tikv_multilevel_level_elapsed
    tikv_raftstore_apply_duration_secs tikv_raftstore_event_duration tikv_raftstore_io_duration_seconds
    tikv_raftstore_io_reschedule_pending_tasks_total tikv_raftstore_io_reschedule_region_total
    tikv_raftstore_process_busy tikv_raftstore_raft_process_duration_secs tikv_raftstore_store_duration_secs
    tikv_raftstore_store_write_handle_msg_duration_secs tikv_raftstore_store_write_loop_duration_seconds
    tikv_raftstore_store_write_msg_block_wait_duration_seconds tikv_raftstore_store_write_task_wait_duration_secs
    tikv_raftstore_store_write_trigger_wb_bytes tikv_resolved_ts_channel_pending_cmd_bytes_total
    tikv_thread_nonvoluntary_context_switches tikv_thread_voluntary_context_switches
    tikv_threads_io_bytes_total tikv_threads_state
    tikv_worker_handled_task_total tikv_worker_pending_task_total tikv_yatp_pool_schedule_exec_duration
    tikv_yatp_pool_schedule_wait_duration tikv_yatp_task_exec_duration tikv_yatp_task_execute_times
    tikv_yatp_task_poll_duration
  `,
  'Log backup buffers changes in memory, not in temporary files. Run `tessera backup log status` for its state and checkpoint.': `
    tikv_log_backup_event_handle_duration_sec tikv_log_backup_fatal_errors tikv_log_backup_handle_kv_batch
    tikv_log_backup_in_disk_temp_file_size tikv_log_backup_initial_scan_operations
    tikv_log_backup_initial_scan_reason tikv_log_backup_internal_actor_acting_duration_sec
    tikv_log_backup_on_event_duration_seconds tikv_log_backup_resolve_duration_sec tikv_log_backup_temp_file_count
    tikv_log_backup_temp_file_memory_usage
  `,
  'V8 and the kernel manage memory. See `tikv_server_memory_usage`, `nodejs_heap_size_used_bytes` and the heap profiles.': `
    tikv_allocator_arena_count tikv_allocator_stats tikv_allocator_thread_allocation tikv_allocator_thread_stats
    tikv_server_mem_trace
  `,
  'These settings are not exported as metrics. Use `GET /config` on a store.': `
    tikv_config_rocksdb_cf tikv_config_rocksdb_db tikv_gc_life_time tikv_gc_run_interval
    tikv_ttl_checker_poll_interval
  `,
  "Flow control throttles writes in place of RocksDB's write stalls. See `tikv_engine_write_stall` and `tikv_scheduler_throttle_action_total`.": `
    tikv_engine_stall_conditions_changed tikv_engine_write_stall_reason
    tikv_scheduler_flush_flow tikv_scheduler_l0_avg tikv_scheduler_l0_flow tikv_scheduler_throttle_cf
  `,
  'The Raft log is the only write-ahead log (WAL). See `tikv_raftstore_append_log_duration_seconds`.': `
    tikv_engine_bytes_per_write tikv_engine_wal_file_sync_micro_seconds tikv_engine_wal_file_synced
    tikv_engine_write_micro_seconds tikv_engine_write_served tikv_engine_write_wal_time_micro_seconds
    tikv_raftstore_raft_log_kv_sync_duration_secs
  `,
  "RocksDB's per-read statistics are not collected. See `tikv_engine_cache_efficiency`, `tikv_coprocessor_scan_details` and, for individual requests, the slow log.": `
    tikv_analyze_metrics_total tikv_coprocessor_rocksdb_perf tikv_engine_bloom_efficiency tikv_engine_bytes_per_read
    tikv_engine_get_micro_seconds tikv_engine_get_served tikv_engine_locate tikv_engine_memtable_efficiency
    tikv_engine_read_amp_flow_bytes tikv_engine_seek_micro_seconds tikv_engine_sst_read_micros
    tikv_raftstore_apply_perf_context_time_duration_secs tikv_raftstore_store_perf_context_time_duration_secs
    tikv_storage_rocksdb_perf
  `,
  "These describe RocksDB's compactions. See `tikv_engine_compaction_reason`, `tikv_engine_compaction_flow_bytes` and `tessera_engine_busy_seconds`.": `
    raft_engine_write_compression_ratio tikv_auto_compaction_duration_seconds
    tikv_auto_compaction_mvcc_versions_scanned tikv_auto_compaction_num_discardable
    tikv_auto_compaction_num_tombstones tikv_auto_compaction_pending_candidates
    tikv_auto_compaction_regions_meet_threshold tikv_auto_compaction_score tikv_engine_compaction_num_corrupt_keys
    tikv_engine_compaction_time tikv_engine_compression_ratio tikv_engine_ingestion_picked_level
    tikv_engine_num_files_in_single_compaction tikv_engine_oldest_snapshot_duration
    tikv_raftstore_clear_overlap_region_duration_seconds tikv_raftstore_compaction_guard_action_total
    tikv_rocksdb_damaged_files tikv_rocksdb_damaged_files_deleted tikv_storage_full_compact_duration_seconds
    tikv_storage_full_compact_increment_duration_seconds tikv_storage_full_compact_pause_duration_seconds
    tikv_ttl_checker_actions tikv_ttl_checker_compact_duration tikv_ttl_checker_processed_regions
  `,
  "Titan's per-value statistics are not collected. For blob files, see `tikv_engine_titandb_*` and `tikv_engine_blob_gc_flow_bytes`.": `
    tikv_engine_blob_cache_efficiency tikv_engine_blob_cache_size_bytes tikv_engine_blob_file_read_micros_seconds
    tikv_engine_blob_file_sync_micros_seconds tikv_engine_blob_file_synced
    tikv_engine_blob_file_write_micros_seconds tikv_engine_blob_gc_file_count tikv_engine_blob_gc_input_file
    tikv_engine_blob_gc_micros_seconds tikv_engine_blob_gc_output_file tikv_engine_blob_get_micros_seconds
    tikv_engine_blob_iter_touch_blob_file_count tikv_engine_blob_key_size tikv_engine_blob_locate
    tikv_engine_blob_next_micros_seconds tikv_engine_blob_prev_micros_seconds tikv_engine_blob_seek_micros_seconds
    tikv_engine_blob_value_size
  `,
  "These are specific to TiKV's Raft Engine. See `tikv_raftstore_append_log_duration_seconds` for the append and sync latency of the Raft log, and `raft_engine_log_file_bytes` for its size.": `
    raft_engine_allocate_log_duration_seconds raft_engine_background_rewrite_bytes raft_engine_log_entry_count
    raft_engine_log_file_count raft_engine_memory_usage raft_engine_purge_duration_seconds
    raft_engine_read_entry_duration_seconds raft_engine_read_message_duration_seconds
    raft_engine_recycled_file_count raft_engine_rotate_log_duration_seconds raft_engine_swap_file_count
    raft_engine_sync_log_duration_seconds raft_engine_write_apply_duration_seconds
    raft_engine_write_duration_seconds raft_engine_write_leader_duration_seconds
    raft_engine_write_preprocess_duration_seconds raft_engine_write_size tikv_raftstore_entry_fetches
    tikv_raftstore_entry_fetches_task_duration_seconds tikv_raftstore_raft_log_gc_failed
    tikv_raftstore_raft_log_gc_seek_operations_count tikv_raftstore_raft_log_gc_skipped
    tikv_raftstore_raft_log_gc_write_duration_secs
  `,
  'Resource groups share the event loop by weight, not by quota. See `tessera_resource_group_request_units` and `..._delayed_requests`.': `
    tikv_coprocessor_memory_quota tikv_grpc_resource_group_total
    tikv_non_txn_command_throttle_time_total tikv_rate_limiter_max_bytes_per_sec
    tikv_rate_limiter_request_wait_duration_seconds tikv_resource_control_admission_currently_delayed
    tikv_resource_control_admission_delay_duration_seconds tikv_resource_control_admission_delayed_requests_total
    tikv_resource_control_admission_rejected_requests_total tikv_resource_control_bg_resource_utilization
    tikv_resource_control_group_quota_limit tikv_resource_control_group_ru_current_rate
    tikv_resource_control_group_ru_historical_rate tikv_resource_control_priority_quota_limit
    tikv_resource_control_read_pool_cpu_percent tikv_resource_control_resource_score
    tikv_resource_control_two_phase_throttled_requests_total tikv_scheduler_memory_quota_size
    tikv_txn_command_throttle_time_total
  `,
  'The write path has fewer stages. `tikv_raftstore_append_log_duration_seconds`, `..._commit_log_...` and `..._apply_log_...` cover all of them, and `tessera ctl trace` shows them for a single request.': `
    tikv_raft_apply_ahead_of_persist tikv_raft_enable_unpersisted_apply_regions tikv_raftstore_apply_key_size
    tikv_raftstore_apply_msg_len tikv_raftstore_apply_value_size tikv_raftstore_apply_wait_time_duration_secs
    tikv_raftstore_peer_msg_len tikv_raftstore_raft_ready_handled_total
    tikv_raftstore_request_wait_time_duration_secs tikv_raftstore_store_wf_batch_wait_duration_seconds
    tikv_raftstore_store_wf_before_write_duration_seconds tikv_raftstore_store_wf_commit_log_duration_seconds
    tikv_raftstore_store_wf_commit_not_persist_log_duration_seconds tikv_raftstore_store_wf_persist_duration_seconds
    tikv_raftstore_store_wf_send_proposal_duration_seconds tikv_raftstore_store_wf_send_to_queue_duration_seconds
    tikv_raftstore_store_wf_write_end_duration_seconds tikv_raftstore_store_wf_write_kvdb_end_duration_seconds
    tikv_server_raft_client_wait_ready_duration tikv_server_raft_message_duration_seconds
    tikv_server_raft_store_msg_total tikv_server_request_batch_size
  `,
  'Load-based splits are only counted. See `tikv_load_base_split_event`.': `
    tikv_load_base_split_duration_seconds tikv_load_base_split_region_load
  `,
  'PD uses its own replicated log instead of etcd. See `etcd_disk_wal_fsync_duration_seconds` and `pd_server_etcd_state`.': `
    etcd_disk_backend_commit_duration_seconds
    pd_lease_keepalive_request_duration_seconds
    pd_lease_keepalive_response_interval_seconds pd_lease_keepalive_tick_interval_seconds
    pd_lease_local_ttl_remaining_seconds pd_lease_renewal_termination_total pd_server_etcd_client
    pd_server_etcd_endpoint_latency_seconds
  `,
  'PD has no microservice mode. See `pd_server_handle_tso_duration_seconds` and `grpc_server_handling_seconds`.': `
    pd_client_request_handle_query_region_batch_size pd_client_request_handle_requests_duration_seconds
    pd_client_request_handle_tso_batch_size
    pd_server_tso_forward_stream_total tikv_pd_request_forwarded tso_server_handle_tso_duration_seconds
  `,
  'Garbage collection runs in compactions. See `tikv_gc_compaction_filtered` and `..._mvcc_rollback` for the versions that it removes.': `
    tikv_gc_compaction_filter_mvcc_deletion_handled tikv_gc_compaction_filter_mvcc_deletion_met
    tikv_gc_compaction_filter_mvcc_deletion_wasted tikv_gc_compaction_filter_orphan_versions
    tikv_storage_gc_skipped_counter
  `,
  'In-memory lock checks never wait. For lock wait times, see `tikv_lock_manager_waiter_lifetime_duration`.': `
    tikv_coprocessor_mem_lock_check_duration_seconds tikv_replica_read_lock_check_duration_seconds
    tikv_resolved_ts_lock_heap_bytes tikv_storage_check_mem_lock_duration_seconds
    tikv_storage_mvcc_scan_lock_read_duration_seconds
  `,
  'Tessera does not have these queues. Work that cannot proceed immediately is dropped and retried. See `tikv_pd_heartbeat_message_total` and `tikv_raftstore_raft_sent_message_total`.': `
    tikv_causal_ts_provider_get_ts_duration_seconds tikv_external_storage_create_seconds
    tikv_pd_pending_heartbeat_total tikv_pending_delete_ranges_of_stale_peer
    tikv_raftstore_extra_message_send_failure_total tikv_raftstore_snapshot_apply_wait_duration_seconds
    tikv_raftstore_snapshot_generation_wait_duration_seconds tikv_resolved_ts_initial_scan_backoff_duration_seconds
  `,
  'For the stages of bulk loads and restores, see `tikv_import_download_duration`, `tikv_import_apply_duration` and `tikv_import_ingest_duration`.': `
    tikv_import_applier_event tikv_import_apply_cache_event tikv_import_apply_cached_bytes
    tikv_import_engine_request tikv_storage_ingest_external_file_allow_write_counter
    tikv_storage_ingest_external_file_duration_secs
  `,
  'Disk health is derived from Raft log sync latency. See `tikv_raftstore_slow_score` and `tikv_raftstore_slow_trend`.': `
    tikv_raftstore_disk_probe_duration_seconds tikv_raftstore_inspect_duration_seconds tikv_raftstore_slow_trend_l0
  `,
  '`tessera ctl region explain` and the console show for each region why the scheduler did not choose a store.': `
    pd_schedule_source_filter pd_schedule_target_filter tikv_pd_validate_peer_total
  `,
};

/** Maps each metric name to its reason. */
export const REASONS: ReadonlyMap<string, string> = new Map(
  Object.entries(NOT_SERVED).flatMap(([reason, names]) =>
    names
      .split(/\s+/)
      .filter((name) => name !== '')
      .map((name) => [name, reason] as const),
  ),
);
