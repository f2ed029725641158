# Severity "page": clients are affected, or soon will be. Severity "ticket": can wait until working hours.
# Burn rates and windows: The Site Reliability Workbook, table 5-8.
# A node without a leader reports a frozen state, so the alerts on queues and the outbox leave it out.
groups:
  - name: amas-slo
    rules:
      - alert: AmasErrorBudgetBurnFast
        expr: |
          job:amas_errors_per_request:ratio_rate1h > 14.4 * 0.001
          and job:amas_errors_per_request:ratio_rate5m > 14.4 * 0.001
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "The error rate exhausts the 30-day error budget within about 2 days."
          runbook: observability/runbooks.md#amaserrorbudgetburnfast
          dashboard: /d/amas-slo
      - alert: AmasErrorBudgetBurnMedium
        expr: |
          job:amas_errors_per_request:ratio_rate6h > 6 * 0.001
          and job:amas_errors_per_request:ratio_rate30m > 6 * 0.001
        for: 15m
        labels: {severity: page}
        annotations:
          summary: "The error rate exhausts the 30-day error budget within 5 days."
          runbook: observability/runbooks.md#amaserrorbudgetburnmedium
          dashboard: /d/amas-slo
      - alert: AmasErrorBudgetBurnSlow
        expr: |
          job:amas_errors_per_request:ratio_rate1d > 3 * 0.001
          and job:amas_errors_per_request:ratio_rate2h > 3 * 0.001
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "The error rate exhausts the 30-day error budget within 10 days."
          runbook: observability/runbooks.md#amaserrorbudgetburnslow
          dashboard: /d/amas-slo
      - alert: AmasErrorBudgetBurnDrip
        expr: |
          job:amas_errors_per_request:ratio_rate3d > 1 * 0.001
          and job:amas_errors_per_request:ratio_rate6h > 1 * 0.001
        for: 3h
        labels: {severity: ticket}
        annotations:
          summary: "The error rate exhausts the 30-day error budget within 30 days."
          runbook: observability/runbooks.md#amaserrorbudgetburndrip
          dashboard: /d/amas-slo
      - alert: AmasLatencyBudgetBurnFast
        expr: |
          job:amas_slow_per_request:ratio_rate1h > 14.4 * 0.01
          and job:amas_slow_per_request:ratio_rate5m > 14.4 * 0.01
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "More than 14.4% of requests take longer than 500 ms."
          runbook: observability/runbooks.md#amaslatencybudgetburnfast
          dashboard: /d/amas-slo
      - alert: AmasLatencyBudgetBurnMedium
        expr: |
          job:amas_slow_per_request:ratio_rate6h > 6 * 0.01
          and job:amas_slow_per_request:ratio_rate30m > 6 * 0.01
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "More than 6% of requests take longer than 500 ms."
          runbook: observability/runbooks.md#amaslatencybudgetburnmedium
          dashboard: /d/amas-slo

  - name: amas-cluster
    rules:
      - alert: AmasDown
        expr: (max by (job) (up{job=~"amas.*"}) or on () vector(0)) == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "Prometheus cannot scrape any AMAS node."
          runbook: observability/runbooks.md#amasdown
          dashboard: /d/amas-cluster
      - alert: AmasNoLeader
        expr: max by (job) (amas_raft_has_leader) == 0
        for: 15s
        labels: {severity: page}
        annotations:
          summary: "The cluster has no Raft leader and rejects all writes."
          runbook: observability/runbooks.md#amasnoleader
          dashboard: /d/amas-cluster
      - alert: AmasMemberDown
        expr: up{job=~"amas.*"} == 0
        for: 30s
        labels: {severity: ticket}
        annotations:
          summary: "Node {{ $labels.instance }} is down or cannot be scraped."
          runbook: observability/runbooks.md#amasmemberdown
          dashboard: /d/amas-cluster
      - alert: AmasFailureToleranceZero
        expr: |
          max by (job) (amas_cluster_failure_tolerance) < 1
          and max by (job) (sum by (job, instance) (amas_cluster_members{role="voter"})) > 1
        for: 15m
        labels: {severity: page}
        annotations:
          summary: "The cluster loses its quorum if one more voter fails."
          runbook: observability/runbooks.md#amasfailuretolerancezero
          dashboard: /d/amas-cluster
      - alert: AmasFrequentLeaderChanges
        expr: max by (job) (increase(amas_raft_leader_changes_total{reason!="first"}[15m])) > 4
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The Raft leader changed more than 4 times in 15 minutes."
          runbook: observability/runbooks.md#amasfrequentleaderchanges
          dashboard: /d/amas-cluster
      - alert: AmasReplicationLagHigh
        expr: amas_raft_replication_lag_entries > 1000
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Member {{ $labels.peer }} is more than 1,000 log entries behind the leader."
          runbook: observability/runbooks.md#amasreplicationlaghigh
          dashboard: /d/amas-cluster
      - alert: AmasWALFsyncSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(amas_raft_wal_fsync_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "WAL fsync p99 on {{ $labels.instance }} is above 500 ms."
          runbook: observability/runbooks.md#amaswalfsyncslow
          dashboard: /d/amas-cluster
      - alert: AmasCommitSlow
        expr: histogram_quantile(0.99, sum by (job, le) (rate(amas_raft_commit_duration_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Raft commit p99 is above 250 ms."
          runbook: observability/runbooks.md#amascommitslow
          dashboard: /d/amas-cluster
      - alert: AmasProposalsFailing
        expr: sum by (job, instance) (rate(amas_raft_proposals_failed_total{reason!="cancelled"}[5m])) > 0.1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Raft proposals from {{ $labels.instance }} are failing."
          runbook: observability/runbooks.md#amasproposalsfailing
          dashboard: /d/amas-cluster
      - alert: AmasStateDiverged
        expr: |
          max by (job) (amas_cluster_diverged_members) > 0
          or max by (job) (count by (job, index) (count by (job, index, hash) (amas_fsm_hash_info))) > 1
        labels: {severity: page}
        annotations:
          summary: "State hash mismatch: members computed different states from the same log."
          runbook: observability/runbooks.md#amasstatediverged
          dashboard: /d/amas-cluster
      - alert: AmasClockSkew
        expr: abs(amas_clock_skew_seconds) > 2
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "The clock of {{ $labels.instance }} disagrees with the other members."
          runbook: observability/runbooks.md#amasclockskew
          dashboard: /d/amas-cluster
      - alert: AmasClockJumped
        expr: max by (job) (abs(amas_clock_unsettled_jump_seconds)) > 60 or max by (job) (amas_clock_deletion_lag_seconds) > 86400
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "The cluster's time has jumped. Retention follows it after 24 hours."
          runbook: observability/runbooks.md#amasclockjumped
          dashboard: /d/amas-cluster
      - alert: AmasRestartLoop
        expr: changes(process_start_time_seconds{job=~"amas.*"}[15m]) > 2
        labels: {severity: ticket}
        annotations:
          summary: "Node {{ $labels.instance }} restarted more than twice in 15 minutes."
          runbook: observability/runbooks.md#amasrestartloop
          dashboard: /d/amas-cluster
      - alert: AmasVersionSkew
        expr: count by (job) (count by (job, version) (amas_build_info)) > 1
        for: 4h
        labels: {severity: ticket}
        annotations:
          summary: "Nodes have run different AMAS versions for more than 4 hours."
          runbook: observability/runbooks.md#amasversionskew
          dashboard: /d/amas-cluster
      - alert: AmasFileDescriptorsLow
        expr: process_open_fds{job=~"amas.*"} / process_max_fds > 0.8
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Node {{ $labels.instance }} uses more than 80% of its file descriptor limit."
          runbook: observability/runbooks.md#amasfiledescriptorslow
          dashboard: /d/amas-cluster

  - name: amas-api
    rules:
      - alert: AmasAdmissionRejecting
        expr: sum by (job, reason) (rate(amas_admission_rejections_total{reason!="rate"}[5m])) > 0.1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Admission control is rejecting requests (reason: {{ $labels.reason }})."
          runbook: observability/runbooks.md#amasadmissionrejecting
          dashboard: /d/amas-api
      - alert: AmasAdmissionFilling
        expr: max by (job) (amas_admission_used_ratio) > 0.7
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "More than 70 % of the admission budget is used."
          runbook: observability/runbooks.md#amasadmissionfilling
          dashboard: /d/amas-api
      - alert: AmasHistoryFilling
        expr: max by (job) (amas_history_budget_used_ratio) > 0.7
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "More than 70 % of the disk budget for checkpoints and streams is used."
          runbook: observability/runbooks.md#amashistoryfilling
          dashboard: /d/amas-api
      - alert: AmasTelemetryDropping
        expr: |
          sum by (job, instance) (rate(amas_trace_spans_dropped_total[5m]))
          + sum by (job, instance) (rate(amas_log_messages_dropped_total[5m])) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "Node {{ $labels.instance }} is dropping spans or log lines."
          runbook: observability/runbooks.md#amastelemetrydropping
          dashboard: /d/amas-api

  - name: amas-tasks
    rules:
      - alert: AmasTaskBacklog
        expr: max by (job) (amas_task_queue_depth) / sum by (job) (rate(amas_task_executions_total[5m])) > 60
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The task queue holds more than one minute of work."
          runbook: observability/runbooks.md#amastaskbacklog
          dashboard: /d/amas-tasks
      - alert: AmasTaskFailureRateHigh
        expr: |
          sum by (job) (rate(amas_task_executions_total{status="failed"}[10m]))
          / sum by (job) (rate(amas_task_executions_total[10m])) > 0.05
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "More than 5% of tasks fail."
          runbook: observability/runbooks.md#amastaskfailureratehigh
          dashboard: /d/amas-tasks
      - alert: AmasDeadLetters
        expr: sum by (job) (increase(amas_task_dead_letters_total[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "Tasks were moved to the dead-letter queue in the last hour."
          runbook: observability/runbooks.md#amasdeadletters
          dashboard: /d/amas-tasks
      - alert: AmasQueueWithoutWorker
        expr: |
          max by (job, queue) (amas_queue_steps{state="waiting"} unless on (job, instance) amas_raft_has_leader == 0) > 0
          and max by (job, queue) (amas_queue_workers unless on (job, instance) amas_raft_has_leader == 0) == 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} steps wait in the queue {{ $labels.queue }}, which has no worker."
          runbook: observability/runbooks.md#amasqueuewithoutworker
          dashboard: /d/amas-tasks
      - alert: AmasVersionWithoutWorker
        # Suspended steps count too, so that the alert fires before they wake up.
        expr: |
          sum by (job, queue, version) (
            max by (job, queue, version, state) (amas_queue_version_steps{version!="", state=~"queued|waiting"} unless on (job, instance) amas_raft_has_leader == 0)
          ) > 0
          and max by (job, queue, version) (amas_queue_version_workers unless on (job, instance) amas_raft_has_leader == 0) == 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} steps of the queue {{ $labels.queue }} need version {{ $labels.version }}, which has no worker."
          runbook: observability/runbooks.md#amasversionwithoutworker
          dashboard: /d/amas-tasks
      - alert: AmasStepsUnclaimable
        expr: |
          min by (job, queue) (amas_queue_unclaimable_steps unless on (job, instance) amas_raft_has_leader == 0) > 0
          and max by (job, queue) (amas_queue_workers unless on (job, instance) amas_raft_has_leader == 0) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The queue {{ $labels.queue }} has workers, but none can take {{ $value }} of its steps."
          runbook: observability/runbooks.md#amasstepsunclaimable
          dashboard: /d/amas-tasks
      - alert: AmasQueueBacklog
        expr: min by (job, queue) (amas_queue_oldest_step_age_seconds unless on (job, instance) amas_raft_has_leader == 0) > 600
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "A step has waited {{ $value | humanizeDuration }} for a worker of the queue {{ $labels.queue }}."
          runbook: observability/runbooks.md#amasqueuebacklog
          dashboard: /d/amas-tasks
      - alert: AmasReplayDiverged
        # A queue's series begins with its first divergence, which increase() does not count.
        expr: |
          sum by (job, queue, outcome) (
            increase(amas_replay_divergences_total[15m]) > 0
            or (amas_replay_divergences_total unless last_over_time(amas_replay_divergences_total[1h] offset 15m))
          ) > 0
        labels: {severity: ticket}
        annotations:
          summary: "Replays in the queue {{ $labels.queue }} have left their stored path, and {{ $labels.outcome }}."
          runbook: observability/runbooks.md#amasreplaydiverged
          dashboard: /d/amas-tasks
      - alert: AmasAgentGotWorse
        # The leader has already ruled out noise and small samples. The range bridges a change of leader.
        expr: max by (job, agent, metric) (max_over_time(amas_agent_regression{metric=~"failures|cost"}[2m])) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The agent {{ $labels.agent }} shows a clear rise in {{ $labels.metric }}."
          runbook: observability/runbooks.md#amasagentgotworse
          dashboard: /d/amas-tasks
      - alert: AmasPredictionModelsUnhealthy
        expr: max by (job, health) (amas_model_health{health=~"damaged|worse_than_base_rate"}) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The prediction models are {{ $labels.health }}; agents are selected from the table."
          runbook: observability/runbooks.md#amaspredictionmodelsunhealthy
          dashboard: /d/amas-tasks

  - name: amas-integrations
    rules:
      - alert: AmasAutomationPaused
        expr: max by (job) (amas_automation_paused) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "Deliveries, rules and schedules are paused."
          runbook: observability/runbooks.md#amasautomationpaused
          dashboard: /d/amas-tasks
      - alert: AmasDeliveriesUncertain
        expr: max by (job) (amas_deliveries_uncertain) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} deliveries wait for a decision on whether they have happened."
          runbook: observability/runbooks.md#amasdeliveriesuncertain
          dashboard: /d/amas-tasks
      - alert: AmasDeliveriesFailed
        expr: sum by (job, platform) (increase(amas_deliveries_total{status="failed"}[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "Deliveries to {{ $labels.platform }} have failed in the last hour."
          runbook: observability/runbooks.md#amasdeliveriesfailed
          dashboard: /d/amas-tasks
      - alert: AmasDeliveriesDelayed
        expr: max by (job) (amas_delivery_oldest_age_seconds) > 3600
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "A delivery has been pending for more than an hour."
          runbook: observability/runbooks.md#amasdeliveriesdelayed
          dashboard: /d/amas-tasks
      - alert: AmasAutomationBudgetHigh
        expr: max by (job) (amas_automation_budget_used_ratio) > 0.8
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Pending deliveries, events and receipts use most of their memory budget."
          runbook: observability/runbooks.md#amasautomationbudgethigh
          dashboard: /d/amas-tasks
      - alert: AmasRulesOrSchedulesFailing
        expr: |
          sum by (job) (increase(amas_rule_firings_total{outcome="failed"}[1h])) > 0
          or sum by (job) (increase(amas_schedule_runs_total{outcome="failed"}[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "A rule or schedule could not submit its task or action in the last hour."
          runbook: observability/runbooks.md#amasrulesorschedulesfailing
          dashboard: /d/amas-tasks

  - name: amas-providers
    rules:
      - alert: AmasNoProviderUsable
        expr: max by (job) (amas_ai_provider_usable) == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "No AI provider is usable: each is disabled, rejects its API keys or has an open circuit breaker."
          runbook: observability/runbooks.md#amasnoproviderusable
          dashboard: /d/amas-providers
      - alert: AmasProviderBreakerOpen
        expr: min by (job, provider) (amas_breaker_state) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The circuit breaker of provider {{ $labels.provider }} has not closed for 10 minutes."
          runbook: observability/runbooks.md#amasproviderbreakeropen
          dashboard: /d/amas-providers
      - alert: AmasProviderKeyRefused
        expr: max by (job, provider) (amas_ai_provider_keys{state="disabled"}) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Provider {{ $labels.provider }} rejects an API key."
          runbook: observability/runbooks.md#amasproviderkeyrefused
          dashboard: /d/amas-providers
      - alert: AmasReportsWithoutModel
        expr: |
          sum by (job) (rate(amas_agent_model_reports_total{model="missing"}[1h]))
          / sum by (job) (rate(amas_agent_model_reports_total[1h])) > 0.1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the last hour's agent reports were built without the configured model."
          runbook: observability/runbooks.md#amasreportswithoutmodel
          dashboard: /d/amas-tasks

  - name: amas-data
    rules:
      - alert: AmasDiskTrouble
        expr: amas_raft_wal_trouble > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "The WAL disk of {{ $labels.instance }} is {{ $labels.kind }}."
          runbook: observability/runbooks.md#amasdisktrouble
          dashboard: /d/amas-data
      - alert: AmasDiskFilling
        expr: |
          amas_volume_available_bytes / amas_volume_size_bytes < 0.3
          and predict_linear(amas_volume_available_bytes[1h], 4 * 3600) / amas_volume_size_bytes < 0.1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The data volume of {{ $labels.instance }} is predicted to be 90% full within 4 hours."
          runbook: observability/runbooks.md#amasdiskfilling
          dashboard: /d/amas-data
      - alert: AmasPostgresDown
        expr: min by (job) (amas_health_check{name="postgresql"}) == 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The PostgreSQL health check fails on at least one node."
          runbook: observability/runbooks.md#amaspostgresdown
          dashboard: /d/amas-data
      - alert: AmasOutboxStuck
        expr: min by (job) (amas_outbox_oldest_age_seconds unless on (job, instance) amas_raft_has_leader == 0) > 600
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "The oldest change in the outbox has waited more than 10 minutes for PostgreSQL."
          runbook: observability/runbooks.md#amasoutboxstuck
          dashboard: /d/amas-data
      - alert: AmasPostgresLostHistory
        expr: sum by (job) (amas_projection_losses_total) > 0
        labels: {severity: page}
        annotations:
          summary: "PostgreSQL lost task history that must be restored from a dump."
          runbook: observability/runbooks.md#amaspostgreslosthistory
          dashboard: /d/amas-data
      - alert: AmasRollbackDetected
        expr: max by (job) (amas_rollback_detected) == 1
        labels: {severity: page}
        annotations:
          summary: "The data directories are older than PostgreSQL, so the cluster starts no work."
          runbook: observability/runbooks.md#amasrollbackdetected
          dashboard: /d/amas-data
      - alert: AmasJournalDropped
        expr: |
          sum by (job, instance) (increase(amas_journal_dropped_total[1h])) > 0
          or sum by (job, instance) (increase(amas_journal_dropped_checkpoints_total[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "Node {{ $labels.instance }} has dropped entries of task journals."
          runbook: observability/runbooks.md#amasjournaldropped
          dashboard: /d/amas-tasks
      - alert: AmasPostgresLostWrites
        expr: sum by (job, kind) (amas_postgres_lost_total) > 0
        labels: {severity: page}
        annotations:
          summary: "PostgreSQL lost {{ $labels.kind }} that no node could write again."
          runbook: observability/runbooks.md#amaspostgreslostwrites
          dashboard: /d/amas-data
      - alert: AmasBudgetNearlySpent
        expr: max by (job, holder, period) (amas_budget_used_ratio) >= 0.8
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.holder }} has spent at least 80 % of its {{ $labels.period }} budget."
          runbook: observability/runbooks.md#amasbudgetnearlyspent
          dashboard: /d/amas-tasks
      - alert: AmasConversationMemoryHigh
        expr: max by (job) (amas_conversation_budget_used_ratio) >= 0.7
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Conversations use at least 70 % of their memory budget."
          runbook: observability/runbooks.md#amasconversationmemoryhigh
          dashboard: /d/amas-tasks
      - alert: AmasConversationWritesLost
        expr: sum by (job) (increase(amas_conversation_gaps_total[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "PostgreSQL has lost writes of conversations; some may fail with state_lost."
          runbook: observability/runbooks.md#amasconversationwriteslost
          dashboard: /d/amas-tasks
      - alert: AmasConversationsLost
        expr: |
          max by (job) (amas_conversations_lost unless on (job, instance) amas_raft_has_leader == 0) > 0
          or max by (job) (amas_conversation_uncounted_loss unless on (job, instance) amas_raft_has_leader == 0) > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "Conversations are lost after a restore or a failover. Their turns fail with state_lost until you accept the loss."
          runbook: observability/runbooks.md#amasconversationslost
          dashboard: /d/amas-tasks
      - alert: AmasConversationsUnreadable
        expr: max by (job) (amas_conversations_unreadable) > 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} conversations cannot be decrypted, and their turns wait."
          runbook: observability/runbooks.md#amasconversationsunreadable
          dashboard: /d/amas-tasks
      - alert: AmasTurnsWaitForDatabase
        expr: min by (job) (amas_conversation_turn_wait_seconds{resource="database"} unless on (job, instance) amas_raft_has_leader == 0) > 60
        for: 10s
        labels: {severity: page}
        annotations:
          summary: "A turn has waited {{ $value | humanizeDuration }} for its conversation to be loaded from PostgreSQL."
          runbook: observability/runbooks.md#amasturnswaitfordatabase
          dashboard: /d/amas-tasks
      - alert: AmasTurnsWaitForWorker
        expr: min by (job) (amas_conversation_turn_wait_seconds{resource="worker"} unless on (job, instance) amas_raft_has_leader == 0) > 60
        for: 10s
        labels: {severity: page}
        annotations:
          summary: "A turn has waited {{ $value | humanizeDuration }} for a worker."
          runbook: observability/runbooks.md#amasturnswaitforworker
          dashboard: /d/amas-tasks
      - alert: AmasKeyringKeyMissing
        expr: amas_keyring_missing_keys > 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The keyring of {{ $labels.instance }} lacks a key that seals stored values."
          runbook: observability/runbooks.md#amaskeyringkeymissing
          dashboard: /d/amas-data
      - alert: AmasKeyringSealingBlocked
        expr: max by (job) (amas_keyring_sealing_blocked) == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "The running members have no key in common, so nothing that must be encrypted is stored."
          runbook: observability/runbooks.md#amaskeyringsealingblocked
          dashboard: /d/amas-data
      - alert: AmasUsageDropped
        expr: sum by (job, instance) (increase(amas_usage_dropped_total[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "Model calls of {{ $labels.instance }} are missing from the usage ledger."
          runbook: observability/runbooks.md#amasusagedropped
          dashboard: /d/amas-tasks
      - alert: AmasPostgresPoolSaturated
        expr: db_client_connection_pending_requests{job=~"amas.*"} > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The PostgreSQL connection pool of {{ $labels.instance }} is saturated."
          runbook: observability/runbooks.md#amaspostgrespoolsaturated
          dashboard: /d/amas-data
      - alert: AmasPostgresSlow
        expr: histogram_quantile(0.95, sum by (job, le) (rate(db_client_operation_duration_seconds_bucket{job=~"amas.*"}[5m]))) > 0.2
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "PostgreSQL query p95 is above 200 ms."
          runbook: observability/runbooks.md#amaspostgresslow
          dashboard: /d/amas-data
      - alert: AmasObjectStoreDown
        expr: max by (job) (avg_over_time(amas_object_store_failing[5m])) > 0.5
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "At least one node cannot use the object store most of the time."
          runbook: observability/runbooks.md#amasobjectstoredown
          dashboard: /d/amas-data
      - alert: AmasObjectsNotDeleted
        # A refused deletion is repeated every ten minutes.
        expr: sum by (job) (increase(amas_object_store_failed_deletions_total[15m])) > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "The bytes of deleted files stay in the object store."
          runbook: observability/runbooks.md#amasobjectsnotdeleted
          dashboard: /d/amas-data
      - alert: AmasRedisDown
        expr: max by (job) (avg_over_time(amas_cache_redis_breaker_open[5m])) > 0.5
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "At least one node cannot use Redis most of the time."
          runbook: observability/runbooks.md#amasredisdown
          dashboard: /d/amas-data

  - name: amas-realtime
    rules:
      - alert: AmasEventLagHigh
        expr: histogram_quantile(0.95, sum by (job, instance, le) (rate(amas_ws_event_lag_seconds_bucket[5m]))) > 0.3
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Event delivery lag p95 on {{ $labels.instance }} is above 300 ms."
          runbook: observability/runbooks.md#amaseventlaghigh
          dashboard: /d/amas-realtime
      - alert: AmasAuthenticationFailures
        expr: sum by (job) (rate(amas_authz_decisions_total{decision="unauthenticated"}[5m])) > 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "More than one request per second fails authentication."
          runbook: observability/runbooks.md#amasauthenticationfailures
          dashboard: /d/amas-realtime
      - alert: AmasAuditChainBroken
        expr: sum by (job) (amas_audit_verify_failures_total) > 0
        labels: {severity: page}
        annotations:
          summary: "Verification of the audit chain in PostgreSQL failed."
          runbook: observability/runbooks.md#amasauditchainbroken
          dashboard: /d/amas-realtime
      - alert: AmasCertificateExpiring
        expr: min by (job, instance) ({__name__=~"amas_(peer|http)_certificate_expiry_timestamp_seconds"}) - time() < 21 * 86400
        labels: {severity: ticket}
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires within 21 days."
          runbook: observability/runbooks.md#amascertificateexpiring
          dashboard: /d/amas-realtime
      - alert: AmasCertificateAboutToExpire
        expr: min by (job, instance) ({__name__=~"amas_(peer|http)_certificate_expiry_timestamp_seconds"}) - time() < 3 * 86400
        labels: {severity: page}
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires within 3 days."
          runbook: observability/runbooks.md#amascertificateabouttoexpire
          dashboard: /d/amas-realtime
