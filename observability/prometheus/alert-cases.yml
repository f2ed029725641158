# Two unit tests for each alert, which ../check gives to promtool: one in which it never fires, and one in which it does.
# A series has one course for both, or [quiet, firing]. A step is a minute; "0+5" rises by 5 until the end, "_" is no sample.
# Series are of job="amas" and, unless they name another, instance="node1".
AmasErrorBudgetBurnFast:
  http_server_request_duration_seconds_count{http_response_status_code="200"}: "0+10000"
  http_server_request_duration_seconds_count{http_response_status_code="503"}: ["0+129", "0+158"]
  http_server_request_duration_seconds_count{http_response_status_code="503", amas_request_class="probe"}: "0+1000"
AmasErrorBudgetBurnMedium:
  http_server_request_duration_seconds_count{http_response_status_code="200"}: "0+10000"
  http_server_request_duration_seconds_count{http_response_status_code="503"}: ["0+54", "0+66"]
AmasErrorBudgetBurnSlow:
  http_server_request_duration_seconds_count{http_response_status_code="200"}: "0+10000"
  http_server_request_duration_seconds_count{http_response_status_code="503"}: ["0+27", "0+33"]
AmasErrorBudgetBurnDrip:
  http_server_request_duration_seconds_count{http_response_status_code="200"}: "0+10000"
  http_server_request_duration_seconds_count{http_response_status_code="503"}: ["0+9", "0+11"]
AmasLatencyBudgetBurnFast:
  http_server_request_duration_seconds_count{amas_request_class="immediate"}: "0+100"
  http_server_request_duration_seconds_bucket{amas_request_class="immediate", le="0.5"}: ["0+87", "0+85"]
AmasLatencyBudgetBurnMedium:
  http_server_request_duration_seconds_count{amas_request_class="immediate"}: "0+100"
  http_server_request_duration_seconds_bucket{amas_request_class="immediate", le="0.5"}: ["0+95", "0+93"]
AmasDown:
  up: ["1+0", "0+0"]
  up{instance="node2"}: "0+0"
AmasNoLeader:
  amas_raft_has_leader: ["1+0", "0+0"]
  amas_raft_has_leader{instance="node2"}: "0+0"
AmasMemberDown:
  up: ["1 1 0 1+0", "0+0"]
AmasFailureToleranceZero:
  amas_cluster_failure_tolerance: ["1+0", "0+0"]
  amas_cluster_members{role="voter"}: "3+0"
AmasFrequentLeaderChanges:
  amas_raft_leader_changes_total{reason="other"}: ["0 1 2 3+0", "0+1"]
AmasReplicationLagHigh:
  amas_raft_replication_lag_entries{peer="node2"}: ["900+0", "1100+0"]
AmasWALFsyncSlow:
  amas_raft_wal_fsync_duration_seconds_bucket{le="0.4096"}: ["0+100", "0+50"]
  amas_raft_wal_fsync_duration_seconds_bucket{le="0.8192"}: "0+100"
  amas_raft_wal_fsync_duration_seconds_bucket{le="+Inf"}: "0+100"
AmasCommitSlow:
  amas_raft_commit_duration_seconds_bucket{le="0.2048"}: ["0+100", "0+50"]
  amas_raft_commit_duration_seconds_bucket{le="0.4096"}: "0+100"
  amas_raft_commit_duration_seconds_bucket{le="+Inf"}: "0+100"
AmasProposalsFailing:
  amas_raft_proposals_failed_total{reason="timeout"}: ["0+1", "0+10"]
AmasStateDiverged:
  amas_fsm_hash_info{index="9", hash="a"}: "1+0"
  amas_fsm_hash_info{index="9", hash="b", instance="node2"}: ["_", "1+0"]
AmasClockSkew:
  amas_clock_skew_seconds: ["0+0", "-3+0"]
AmasClockJumped:
  amas_clock_unsettled_jump_seconds: ["30+0", "-90+0"]
  amas_clock_deletion_lag_seconds: "3600+0"
AmasRestartLoop:
  process_start_time_seconds: ["1 2+0", "0+60"]
AmasVersionSkew:
  amas_build_info{version="1"}: "1+0"
  amas_build_info{version="2", instance="node2"}: ["1+0x60 _", "1+0"]
AmasFileDescriptorsLow:
  process_open_fds: ["700+0", "900+0"]
  process_max_fds: "1000+0"
AmasAdmissionFilling:
  amas_admission_used_ratio: ["0.5+0", "0.75+0"]
AmasHistoryFilling:
  amas_history_budget_used_ratio: ["0.5+0", "0.75+0"]
AmasAdmissionRejecting:
  amas_admission_rejections_total{reason="budget"}: ["0+0", "0+60"]
  amas_admission_rejections_total{reason="rate"}: "0+600"
AmasTelemetryDropping:
  amas_trace_spans_dropped_total: ["5+0", "0+5"]
  amas_log_messages_dropped_total: "0+0"
AmasTaskBacklog:
  amas_task_queue_depth: ["50+0", "70+0"]
  amas_task_executions_total{status="completed"}: "0+60"
AmasTaskFailureRateHigh:
  amas_task_executions_total{status="completed"}: "0+100"
  amas_task_executions_total{status="failed"}: ["0+4", "0+7"]
AmasDeadLetters:
  amas_task_dead_letters_total: ["3+0", "0 0 1+0"]
AmasQueueWithoutWorker:
  amas_queue_steps{queue="billing", state="waiting"}: "3+0"
  amas_queue_workers{queue="billing"}: ["1 0 0 0 1+0", "0+0"]
  amas_queue_steps{queue="idle", state="waiting"}: "0+0"
  amas_queue_workers{queue="idle"}: "0+0"
  amas_queue_workers{queue="other"}: "2+0"
  amas_queue_workers{queue="billing", instance="node3"}: "1+0"
  amas_raft_has_leader{instance="node3"}: "0+0"
AmasVersionWithoutWorker:
  amas_queue_version_steps{queue="billing", version="v1", state="waiting"}: "3+0"
  amas_queue_version_workers{queue="billing", version="v1"}: ["1 0 0 0 1+0", "0+0"]
  amas_queue_version_workers{queue="billing", version="v2"}: "2+0"
  amas_queue_version_steps{queue="billing", version="v0", state="queued"}: "0+0"
  amas_queue_version_workers{queue="billing", version="v0"}: "0+0"
  amas_queue_version_steps{queue="billing", state="waiting"}: "3+0"
  amas_queue_version_workers{queue="billing"}: "0+0"
  amas_queue_version_workers{queue="billing", version="v1", instance="node3"}: "1+0"
  amas_raft_has_leader{instance="node3"}: "0+0"
AmasStepsUnclaimable:
  amas_queue_unclaimable_steps{queue="billing"}: ["0 2 2 2 2 0+0", "2+0"]
  amas_queue_workers{queue="billing"}: "1+0"
  amas_queue_unclaimable_steps{queue="abandoned"}: "3+0"
  amas_queue_workers{queue="abandoned"}: "0+0"
  amas_queue_unclaimable_steps{queue="billing", instance="node3"}: "0+0"
  amas_raft_has_leader{instance="node3"}: "0+0"
AmasQueueBacklog:
  amas_queue_oldest_step_age_seconds{queue="billing"}: ["590+0", "0+50"]
  amas_queue_oldest_step_age_seconds{queue="billing", instance="node2"}: "0+60"
  amas_queue_oldest_step_age_seconds{queue="billing", instance="node3"}: "0+0"
  amas_raft_has_leader{instance="node3"}: "0+0"
AmasReplayDiverged:
  amas_replay_divergences_total{queue="billing", outcome="failed"}: ["0+0", "_ _ 1+0"]
AmasAgentGotWorse:
  amas_agent_regression{agent="support", metric="failures"}: ["1 1 1 1 1 0+0", "1+0"]
  amas_agent_regression{agent="support", metric="score"}: "1+0"
AmasPredictionModelsUnhealthy:
  amas_model_health{health="healthy"}: ["1 0 0 0 1+0", "0+0"]
  amas_model_health{health="worse_than_base_rate"}: ["0 1 1 1 0+0", "1+0"]
  amas_model_health{health="damaged"}: "0+0"
AmasAutomationPaused:
  amas_automation_paused: ["0 1 1 0+0", "1+0"]
AmasDeliveriesUncertain:
  amas_deliveries_uncertain: ["0 1 1 0+0", "1+0"]
AmasDeliveriesFailed:
  amas_deliveries_total{platform="slack", status="failed"}: ["3+0", "0 0 1+0"]
  amas_deliveries_total{platform="slack", status="delivered"}: "0+5"
AmasDeliveriesDelayed:
  amas_delivery_oldest_age_seconds: ["3500+0", "3700+0"]
AmasAutomationBudgetHigh:
  amas_automation_budget_used_ratio: ["0.7+0", "0.9+0"]
AmasRulesOrSchedulesFailing:
  amas_rule_firings_total{outcome="failed"}: "2+0"
  amas_schedule_runs_total{outcome="failed"}: ["3+0", "0 0 1+0"]
AmasNoProviderUsable:
  amas_ai_provider_usable{provider="a"}: "0+0"
  amas_ai_provider_usable{provider="b"}: ["1+0", "0+0"]
AmasProviderBreakerOpen:
  amas_breaker_state{provider="a"}: ["2 2 2 0+0", "2+0"]
AmasProviderKeyRefused:
  amas_ai_provider_keys{provider="a", state="disabled"}: ["0+0", "1+0"]
AmasReportsWithoutModel:
  amas_agent_model_reports_total{model="used"}: "0+100"
  amas_agent_model_reports_total{model="missing"}: ["0+10", "0+12"]
AmasDiskTrouble:
  amas_raft_wal_trouble{kind="full"}: ["0+0", "1+0"]
AmasDiskFilling:
  amas_volume_available_bytes: ["250+0", "250-1"]
  amas_volume_size_bytes: "1000+0"
AmasPostgresDown:
  amas_health_check{name="postgresql"}: ["1+0", "0+0"]
AmasOutboxStuck:
  amas_outbox_oldest_age_seconds: ["500+0", "0+60"]
  amas_outbox_oldest_age_seconds{instance="node3"}: "0+0"
  amas_raft_has_leader{instance="node3"}: "0+0"
AmasPostgresLostHistory:
  amas_projection_losses_total: ["0+0", "0 0 1+0"]
AmasRollbackDetected:
  amas_rollback_detected: ["0+0", "0 0 1+0"]
  amas_rollback_detected{instance="node2"}: "0+0"
AmasJournalDropped:
  amas_journal_dropped_total: ["5+0", "0+5"]
  amas_journal_dropped_checkpoints_total: "5+0"
AmasPostgresLostWrites:
  amas_postgres_lost_total{kind="model_calls"}: ["0+0", "0 0 1+0"]
AmasConversationMemoryHigh:
  amas_conversation_budget_used_ratio: ["0.69+0", "0.7+0"]
AmasConversationWritesLost:
  amas_conversation_gaps_total: ["1+0", "0+1"]
AmasConversationsLost:
  amas_conversations_lost: "0+0"
  amas_conversation_uncounted_loss{cause="restore"}: ["0+0", "1+0"]
  amas_conversations_lost{instance="node3"}: "4+0"
  amas_raft_has_leader{instance="node3"}: "0+0"
AmasConversationsUnreadable:
  amas_conversations_unreadable: ["0 1 0+0", "1+0"]
  amas_conversations_unreadable{instance="node2"}: "0+0"
AmasTurnsWaitForDatabase:
  amas_conversation_turn_wait_seconds{resource="database"}: ["0 60+0", "0 61 121 0+0"]
  amas_conversation_turn_wait_seconds{resource="worker"}: "0+60"
  amas_conversation_turn_wait_seconds{resource="database", instance="node3"}: "0+0"
  amas_raft_has_leader{instance="node3"}: "0+0"
AmasTurnsWaitForWorker:
  amas_conversation_turn_wait_seconds{resource="worker"}: ["0 60+0", "0 61 121 0+0"]
  amas_conversation_turn_wait_seconds{resource="database"}: "0+60"
  amas_conversation_turn_wait_seconds{resource="worker", instance="node2"}: "100+60"
AmasKeyringKeyMissing:
  amas_keyring_missing_keys: ["0 1 0+0", "1+0"]
AmasKeyringSealingBlocked:
  amas_keyring_sealing_blocked: ["0 1 0+0", "1+0"]
AmasBackupMissing:
  amas_backup_last_success_timestamp_seconds: ["-86400+0", "-93600+0"]
AmasBudgetNearlySpent:
  amas_budget_used_ratio{holder="team/billing",period="daily"}: ["0.79+0", "0.8+0"]
AmasUsageDropped:
  amas_usage_dropped_total: ["5+0", "0+5"]
AmasPostgresPoolSaturated:
  db_client_connection_pending_requests: ["0 4 0+0", "4+0"]
AmasPostgresSlow:
  db_client_operation_duration_seconds_bucket{le="0.1"}: ["0+100", "0+50"]
  db_client_operation_duration_seconds_bucket{le="0.5"}: "0+100"
  db_client_operation_duration_seconds_bucket{le="+Inf"}: "0+100"
AmasObjectStoreDown:
  amas_object_store_failing: ["0 0 0 0 0 1 1 0+0", "1+0"]
AmasObjectsNotDeleted:
  amas_object_store_failed_deletions_total: ["0 0 16+0", "0+1"]
AmasRedisDown:
  amas_cache_redis_breaker_open: ["0 0 0 0 0 1 1 0+0", "1+0"]
AmasEventLagHigh:
  amas_ws_event_lag_seconds_bucket{le="0.2048"}: ["0+100", "0+50"]
  amas_ws_event_lag_seconds_bucket{le="0.4096"}: "0+100"
  amas_ws_event_lag_seconds_bucket{le="+Inf"}: "0+100"
AmasAuthenticationFailures:
  amas_authz_decisions_total{decision="unauthenticated"}: ["0+30", "0+90"]
AmasAuditChainBroken:
  amas_audit_verify_failures_total: ["0+0", "0 0 1+0"]
AmasCertificateExpiring:
  amas_peer_certificate_expiry_timestamp_seconds: ["1900800+0", "1728000+0"]
AmasCertificateAboutToExpire:
  amas_peer_certificate_expiry_timestamp_seconds: ["345600+0", "172800+0"]
