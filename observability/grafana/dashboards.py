#!/usr/bin/env python3
"""Defines the seven dashboards. Run it to write dashboards/*.json; ../check fails if those are stale."""

from panels import FOLDER, by, graph, of_connected_nodes, quantile, rate, render, row, series, stat, states

HTTP = "http_server_request_duration_seconds"
DB = "db_client_operation_duration_seconds"
COUNTED, IMMEDIATE = 'amas_request_class!="probe"', 'amas_request_class="immediate"'


def errors(window):
    return f'job:amas_errors_per_request:ratio_rate{window}{{job="$job"}}'


def share(metric, label, part, whole=""):
    """Zero, not absent, where the part has never happened."""
    total = rate(metric, label, whole)
    return f"({rate(metric, label, whole, part)} or 0 * {total}) / {total}"


def within(seconds):
    return rate(HTTP + "_bucket", "", IMMEDIATE, f'le="{seconds}"') + " / " + rate(HTTP + "_count", "", IMMEDIATE)


DASHBOARDS = {
    ("slo", "Service level objectives"): [
        stat("Availability", "Over 30 days. The target is 99.9%.", "percentunit", f"1 - {errors('30d')}", least=0.999),
        stat("Error budget remaining", "Over 30 days.", "percentunit", f"1 - {errors('30d')} / 0.001", least=0.25),
        stat("Requests within 200 ms", "The target is 95%.", "percentunit", within(0.2), least=0.95),
        stat("Requests within 500 ms", "The target is 99%.", "percentunit", within(0.5), least=0.99),
        graph(
            "Error budget burn rate",
            "At 1, the budget lasts exactly 30 days.",
            "short",
            {window: f"{errors(window)} / 0.001" for window in ["5m", "1h", "6h", "3d"]},
        ),
        graph(
            "Top routes by error rate",
            "Fraction of responses with status 5xx.",
            "percentunit",
            "topk(5, %s >= 0)" % share(HTTP + "_count", "http_route", 'http_response_status_code=~"5.."', COUNTED),
        ),
        graph(
            "Slowest routes",
            "Latency p95, excluding long polls, model calls and streams.",
            "s",
            f"topk(5, {quantile(0.95, HTTP, 'http_route', IMMEDIATE)} > 0)",
        ),
        graph(
            "Task failure rate",
            "Fraction of finished tasks that failed.",
            "percentunit",
            share("amas_task_executions_total", "", 'status="failed"'),
        ),
    ],
    ("cluster", "Cluster and Raft"): [
        stat(
            "Leaders",
            "One, except during an election.",
            "none",
            by("sum", "amas_raft_role", "", 'role="leader"'),
            least=1,
        ),
        stat(
            "Failure tolerance",
            "Voters that can fail without loss of quorum.",
            "none",
            by("max", "amas_cluster_failure_tolerance"),
            least=1,
        ),
        stat("Raft term", "Increases with each election.", "none", by("max", "amas_raft_term")),
        stat(
            "Running versions",
            "More than one during a rolling upgrade.",
            "none",
            f"count({by('max', 'amas_build_info', 'version')})",
        ),
        states(
            "Leader",
            "A gap means that the node could not be scraped.",
            by("max", "amas_raft_role", "instance", 'role="leader"'),
            [("follower", "blue"), ("leader", "green")],
        ),
        graph("Members", "By role and state.", "none", by("max", "amas_cluster_members", "role, state") + " > 0"),
        graph(
            "Commit latency p99",
            "From proposal to result.",
            "s",
            quantile(0.99, "amas_raft_commit_duration_seconds", "instance"),
        ),
        graph(
            "WAL fsync latency p99",
            "Duration of one write-ahead log sync.",
            "s",
            quantile(0.99, "amas_raft_wal_fsync_duration_seconds", "instance"),
        ),
        graph(
            "Apply latency p99",
            "Time to apply one batch of entries.",
            "s",
            quantile(0.99, "amas_raft_apply_duration_seconds", "instance"),
        ),
        graph(
            "Peer round-trip time",
            "Between each pair of members.",
            "s",
            by("max", "amas_raft_peer_rtt_seconds", "instance, peer"),
        ),
        graph(
            "Clock skew",
            "How far each clock is ahead of the agreed time.",
            "s",
            by("avg", "amas_clock_peer_skew_seconds", "peer"),
        ),
        graph(
            "Clock jumps",
            "Jumps of the cluster's time that have not settled.",
            "s",
            by("max", "amas_clock_unsettled_jump_seconds", "job"),
        ),
        graph(
            "Deletion lag",
            "How far retention stays behind after a clock jump or an outage.",
            "s",
            by("max", "amas_clock_deletion_lag_seconds", "job"),
        ),
        graph(
            "Replication lag",
            "Committed entries not yet replicated to the member.",
            "short",
            by("max", "amas_raft_replication_lag_entries", "peer"),
        ),
        graph(
            "Pending proposals",
            "Proposals waiting for a result.",
            "short",
            by("sum", "amas_raft_proposals_pending", "instance"),
        ),
        graph("Failed proposals", "By reason.", "ops", rate("amas_raft_proposals_failed_total", "reason")),
        graph(
            "Snapshot operations", "By operation and result.", "ops", rate("amas_raft_snapshots_total", "op, result")
        ),
        graph(
            "CPU usage",
            "Cores used by the node, excluding tool processes.",
            "short",
            rate("process_cpu_seconds_total", "instance"),
        ),
        graph(
            "Resident memory",
            "Excluding tool processes.",
            "bytes",
            by("sum", "process_resident_memory_bytes", "instance"),
        ),
        graph(
            "Event loop lag p99",
            "Increases when the CPU is saturated.",
            "s",
            quantile(0.99, "amas_runtime_loop_lag_seconds", "instance"),
        ),
        graph(
            "File descriptor usage",
            "Fraction of the limit.",
            "percentunit",
            by("sum", "process_open_fds", "instance") + " / " + by("sum", "process_max_fds", "instance"),
        ),
    ],
    ("api", "API"): [
        graph(
            "Request rate",
            "By route, excluding probes.",
            "reqps",
            rate(HTTP + "_count", "http_request_method, http_route", COUNTED) + " > 0",
        ),
        graph(
            "Responses by status code",
            "Excluding probes.",
            "reqps",
            rate(HTTP + "_count", "http_response_status_code", COUNTED),
        ),
        graph(
            "Request latency",
            "Excluding long polls, model calls and streams. Exemplars link to traces.",
            "s",
            {f"p{percent}": quantile(percent / 100, HTTP, "", IMMEDIATE) for percent in [50, 95, 99]},
        ),
        graph(
            "Requests in flight",
            "The load balancer should spread these evenly.",
            "short",
            by("sum", "http_server_active_requests", "instance"),
        ),
        graph(
            "Forwarded requests",
            "Proposals and reads forwarded to the leader.",
            "reqps",
            rate("amas_forwarded_requests_total", "result"),
        ),
        graph(
            "Held and replayed requests",
            "Requests held during an election, and idempotent replays.",
            "reqps",
            {"held": rate("amas_hold_duration_seconds_count"), "replayed": rate("amas_idempotency_replays_total")},
        ),
        graph(
            "Rejected requests",
            "Rejected by admission control or a rate limit.",
            "reqps",
            rate("amas_admission_rejections_total", "reason"),
        ),
        graph(
            "Admission budget",
            "From 80 %, the users who hold the most get 503.",
            "percentunit",
            by("max", "amas_admission_used_ratio", "instance"),
        ),
        graph(
            "History budget",
            "Checkpoints and streams on disk. From 80 %, the users who hold the most are slowed.",
            "percentunit",
            by("max", "amas_history_budget_used_ratio", "instance"),
        ),
        graph(
            "Folded histories",
            "Tasks whose history is on disk, and users who are slowed.",
            "short",
            {
                "tasks": by("max", "amas_history_folded_tasks", "job"),
                "queued to run": by("max", "amas_history_unfolding_tasks", "job"),
                "braked users": by("max", "amas_history_braked_users", "job"),
            },
        ),
        graph(
            "Revoked tasks",
            "Held until an administrator reassigns or cancels them.",
            "short",
            by("max", "amas_revoked_tasks", "instance"),
        ),
        states(
            "Drain state",
            "A node drains before it shuts down.",
            by("max", "amas_drain_state", "instance"),
            [("serving", "green"), ("draining", "orange")],
        ),
        graph("Log lines", "By level.", "ops", rate("amas_log_messages_total", "level")),
        graph(
            "Span export",
            "Spans exported to the collector, and dropped.",
            "ops",
            {"exported": rate("amas_trace_spans_exported_total"), "dropped": rate("amas_trace_spans_dropped_total")},
        ),
    ],
    ("tasks", "Tasks and agents"): [
        graph("Finished tasks", "By final status.", "ops", rate("amas_task_executions_total", "status")),
        graph("Queue depth", "Tasks waiting for an executor slot.", "short", by("max", "amas_task_queue_depth")),
        graph(
            "Task duration",
            "From start to final status.",
            "s",
            {f"p{percent}": quantile(percent / 100, "amas_task_duration_seconds") for percent in [50, 95]},
        ),
        graph(
            "Slot utilization",
            "Fraction of executor.slots in use.",
            "percentunit",
            by("sum", "amas_tasks_running", "instance") + " / " + by("sum", "amas_executor_slots", "instance"),
        ),
        graph(
            "Task recovery",
            "Released assignments, fenced commits and dead letters.",
            "ops",
            {
                "released": rate("amas_task_assignments_total", "", 'result="released"'),
                "fenced": rate("amas_task_fenced_commits_total"),
                "dead letters": rate("amas_task_dead_letters_total"),
            },
        ),
        graph("Agent runs", "By agent and status.", "ops", rate("amas_agent_executions_total", "agent, status")),
        graph(
            "Agent duration p95",
            "Including tools and model calls.",
            "s",
            quantile(0.95, "amas_agent_duration_seconds", "agent"),
        ),
        graph(
            "Result quality",
            "Mean quality score per agent.",
            "percentunit",
            rate("amas_agent_quality_ratio_sum", "agent") + " / " + rate("amas_agent_quality_ratio_count", "agent"),
        ),
        graph(
            "Reports without the model",
            "Fraction of reports built without the configured model.",
            "percentunit",
            share("amas_agent_model_reports_total", "", 'model="missing"'),
        ),
        graph(
            "Tool failure rate",
            "Fraction of tool runs that failed.",
            "percentunit",
            share("amas_agent_tool_runs_total", "agent", 'result="failed"'),
        ),
        graph(
            "Cost per hour",
            "Cost of the agents' model calls.",
            "currencyUSD",
            "3600 * " + rate("amas_agent_cost_usd_total", "agent"),
        ),
        row("Workers and MCP"),
        graph(
            "Steps in worker queues",
            "Delayed steps have failed and wait for their next attempt.",
            "short",
            of_connected_nodes("max", "amas_queue_steps", "queue, state"),
        ),
        graph(
            "Workers",
            "Workers that are asking for steps or running them, by queue.",
            "none",
            of_connected_nodes("max", "amas_queue_workers", "queue"),
        ),
        graph(
            "Oldest waiting step",
            "Time that it has waited for a worker, by queue.",
            "s",
            of_connected_nodes("min", "amas_queue_oldest_step_age_seconds", "queue"),
        ),
        graph(
            "Unclaimable steps",
            "No connected worker has their agent, version or protocol.",
            "short",
            of_connected_nodes("min", "amas_queue_unclaimable_steps", "queue"),
        ),
        graph(
            "Steps by version",
            "Queued steps need a worker of their version now, and waiting ones later.",
            "short",
            of_connected_nodes("max", "amas_queue_version_steps", "queue, version, state"),
        ),
        graph(
            "Workers by version",
            "A version that has steps or is deployed needs a worker.",
            "none",
            of_connected_nodes("max", "amas_queue_version_workers", "queue, version"),
        ),
        graph(
            "Diverged replays",
            "Replays that left their stored path, and failed or continued.",
            "ops",
            rate("amas_replay_divergences_total", "queue, outcome"),
        ),
        graph(
            "Task moves", "Requests to move a task to another version.", "ops", rate("amas_task_moves_total", "outcome")
        ),
        graph(
            "Worker outcomes",
            "How workers ended their leases.",
            "ops",
            rate("amas_worker_reports_total", "queue, outcome"),
        ),
        graph(
            "Checkpoints and expired leases",
            "A lease expires when its worker has died or cannot reach the cluster.",
            "ops",
            {
                "checkpoints": rate("amas_worker_checkpoints_total"),
                "expired leases": rate("amas_worker_leases_expired_total"),
            },
        ),
        graph(
            "Hand-offs",
            "Steps that waiting workers got in the commit that made them ready.",
            "ops",
            rate("amas_worker_hand_offs_total", "instance"),
        ),
        graph(
            "Suspended steps",
            "Steps that wait for a time, a message or children.",
            "short",
            by("max", "amas_suspended_steps", "instance"),
        ),
        graph(
            "Messages and children",
            "Messages that clients sent, and child tasks that workers started.",
            "ops",
            {"messages": rate("amas_task_messages_total"), "children": rate("amas_worker_children_total")},
        ),
        graph(
            "Conversations",
            "Conversations in the nodes' memory, and what waits for PostgreSQL or an earlier turn.",
            "short",
            {
                "in memory": by("max", "amas_conversations", "job"),
                "loading": by("max", "amas_conversations_loading", "job"),
                "unsaved": by("max", "amas_conversations_unsaved", "job"),
                "queued turns": by("max", "amas_conversation_queued_turns", "job"),
            },
        ),
        graph(
            "Conversation messages",
            "Messages of clients and of browsers, and loads of idle conversations.",
            "ops",
            {
                "clients": rate("amas_conversation_messages_total"),
                "tokens": rate("amas_conversation_token_messages_total"),
                "refused tokens": rate("amas_conversation_token_refusals_total"),
                "loads": rate("amas_conversation_loads_total"),
            },
        ),
        graph(
            "Journal",
            "Entries are dropped when PostgreSQL is down for long; the journal then shows a gap.",
            "ops",
            {
                "recorded": rate("amas_journal_entries_total"),
                "dropped": rate("amas_journal_dropped_total"),
                "dropped checkpoints": rate("amas_journal_dropped_checkpoints_total"),
            },
        ),
        graph(
            "Usage ledger",
            "Model calls are dropped when PostgreSQL is down until a node's buffer is full.",
            "ops",
            {"written": rate("amas_usage_written_total"), "dropped": rate("amas_usage_dropped_total")},
        ),
        graph(
            "Budgets",
            "The spent part of each holder's most used budget.",
            "percentunit",
            by("max", "amas_budget_used_ratio", "holder"),
        ),
        graph(
            "Calls waiting for a budget",
            "Running calls have reserved the rest of a budget or a token rate.",
            "short",
            by("max", "amas_budget_waiting_calls", "instance"),
        ),
        graph(
            "Usage buffer",
            "Model calls that wait for PostgreSQL.",
            "short",
            by("max", "amas_usage_buffered_calls", "instance"),
        ),
        graph(
            "Resumed tasks",
            "Failed tasks that users continued from their checkpoints.",
            "ops",
            {"resumed": rate("amas_tasks_resumed_total")},
        ),
        graph(
            "MCP tool calls",
            "From agents to registered servers. An error is reported by the tool; a failed call has no result.",
            "reqps",
            rate("amas_mcp_tool_calls_total", "server, result"),
        ),
        graph(
            "MCP endpoint calls",
            "Tool calls from assistants to /mcp.",
            "reqps",
            rate("amas_mcp_requests_total", "tool, result"),
        ),
        row("Inputs"),
        graph("Uploaded", "Bytes of the uploads that the nodes have stored.", "Bps", rate("amas_upload_bytes_total")),
        graph(
            "Input fetches",
            "Uploads, git repositories and file URLs fetched for steps.",
            "ops",
            rate("amas_input_fetches_total", "kind, outcome"),
        ),
        row("Integrations, rules and schedules"),
        graph("Deliveries", "Actions and callbacks that have ended.", "ops", rate("amas_deliveries_total", "status")),
        graph(
            "Platform requests",
            "By outcome; indeterminate ones are looked up before they are repeated.",
            "reqps",
            rate("amas_integration_requests_total", "outcome"),
        ),
        graph(
            "Waiting work",
            "Uncertain deliveries wait for a user.",
            "short",
            {
                "deliveries": by("max", "amas_deliveries_pending"),
                "uncertain": by("max", "amas_deliveries_uncertain"),
                "events": by("max", "amas_automation_events_pending"),
                "open breakers": by("max", "amas_integration_breakers_open"),
            },
        ),
        graph(
            "Oldest pending delivery",
            "Deliveries are retried for 72 hours.",
            "s",
            by("max", "amas_delivery_oldest_age_seconds"),
        ),
        graph("Inbound webhooks", "By outcome.", "reqps", rate("amas_webhooks_total", "outcome")),
        graph("Rule firings", "By outcome.", "ops", rate("amas_rule_firings_total", "outcome")),
        graph("Schedule runs", "By outcome.", "ops", rate("amas_schedule_runs_total", "outcome")),
        graph(
            "Automation memory budget",
            "At 100%, new tasks and webhooks are rejected.",
            "percentunit",
            by("max", "amas_automation_budget_used_ratio"),
        ),
        states(
            "Automation",
            "It is paused by an operator, and after a restore.",
            by("max", "amas_automation_paused"),
            [("running", "green"), ("paused", "red")],
        ),
        row("Prediction and selection"),
        states(
            "Model health",
            "While the models are unhealthy, agents are selected from the table.",
            by("max", "amas_model_health", "instance", 'health="healthy"'),
            [("unhealthy", "red"), ("healthy", "green")],
        ),
        graph(
            "Prediction error",
            "Each model beside its baseline; lower is better.",
            "short",
            by("max", "amas_model_error", "model, predictor"),
        ),
        graph(
            "Duration p90 coverage",
            "Fraction of recent steps within their predicted p90. The target is 90%.",
            "percentunit",
            by("max", "amas_model_duration_coverage_ratio"),
        ),
        graph(
            "Recommended nodes",
            "Nodes with slots: needed for the next 15 minutes, and running.",
            "none",
            {
                "recommended": by("max", "amas_recommended_nodes"),
                "running": f"count({series('amas_executor_slots')} > 0)",
            },
        ),
        graph(
            "Learned examples",
            "All nodes should be at the same example.",
            "short",
            by("max", "amas_model_examples", "instance"),
        ),
        graph(
            "Detected drifts",
            "Drops in an agent's results. Retraining counts them again.",
            "none",
            by("max", "amas_model_drifts"),
        ),
    ],
    ("providers", "AI providers"): [
        states(
            "Circuit breakers",
            "One per provider, shared by all nodes.",
            by("max", "amas_breaker_state", "provider"),
            [("closed", "green"), ("half-open", "orange"), ("open", "red")],
        ),
        graph(
            "Provider calls",
            "By provider and outcome.",
            "reqps",
            rate("amas_ai_provider_calls_total", "provider, outcome") + " > 0",
        ),
        graph(
            "Provider error rate",
            "Fraction of calls that failed.",
            "percentunit",
            share("amas_ai_provider_calls_total", "provider", 'outcome!~"completed|overtaken"'),
        ),
        graph(
            "Provider latency p95",
            "Time to the last token.",
            "s",
            quantile(0.95, "gen_ai_client_operation_duration_seconds", "gen_ai_provider_name"),
        ),
        graph(
            "Token rate",
            "Input and output tokens per second.",
            "short",
            {kind: rate(f"gen_ai_client_inference_usage_{kind}_tokens_total") for kind in ["input", "output"]},
        ),
        graph(
            "Cost per hour",
            "At the configured prices.",
            "currencyUSD",
            "3600 * " + rate("amas_ai_provider_cost_usd_total", "provider"),
        ),
        graph(
            "API keys",
            "By state. A disabled key needs operator action.",
            "none",
            by("max", "amas_ai_provider_keys", "provider, state") + " > 0",
        ),
        graph(
            "Hedged requests and cache",
            "Hedged calls, and response cache hits and misses.",
            "reqps",
            {
                "hedges": rate("amas_ai_provider_hedges_total"),
                "hits": rate("amas_cache_hits_total"),
                "misses": rate("amas_cache_misses_total"),
            },
        ),
    ],
    ("data", "PostgreSQL and disks"): [
        states(
            "Health checks",
            "As reported by /api/v1/health.",
            by("min", "amas_health_check", "name, instance"),
            [("unhealthy", "red"), ("healthy", "green")],
        ),
        graph(
            "PostgreSQL connections",
            "Summed over all pools.",
            "short",
            {
                "{{db_client_connection_state}}": by("sum", "db_client_connections", "db_client_connection_state"),
                "requests waiting": by("sum", "db_client_connection_pending_requests"),
            },
        ),
        graph(
            "Query rate",
            "By operation. Failed queries are labelled with the error type.",
            "ops",
            rate(DB + "_count", "db_operation_name, error_type"),
        ),
        graph("Query latency p95", "The target is 50 ms.", "s", quantile(0.95, DB, "db_operation_name")),
        graph(
            "Outbox size",
            "Changes not yet written to PostgreSQL.",
            "short",
            {"tasks": by("max", "amas_outbox_pending"), "audit records": by("max", "amas_audit_records_pending")},
        ),
        graph(
            "Outbox age",
            "Age of the oldest unwritten change, on the most up-to-date node.",
            "s",
            by("min", "amas_outbox_oldest_age_seconds"),
        ),
        graph(
            "Writes that PostgreSQL lost",
            "Items since each node's start, as after a failover to a lagging replica.",
            "short",
            {
                "{{kind}} written again": by("sum", "amas_postgres_rewritten_total", "kind"),
                "{{kind}} lost": by("sum", "amas_postgres_lost_total", "kind"),
            },
        ),
        graph(
            "Copies of recent writes",
            "At postgres.rewrite_megabytes, they cover less than the grace period.",
            "bytes",
            by("max", "amas_postgres_rewrite_buffer_bytes", "instance"),
        ),
        graph(
            "Free disk space",
            "The forecast extrapolates the last hour.",
            "bytes",
            {
                "{{instance}}": series("amas_volume_available_bytes"),
                "{{instance}} in 4 h": f"predict_linear({series('amas_volume_available_bytes')}[1h], 4 * 3600)",
            },
        ),
        graph(
            "Replicated state size",
            "Rows in the largest tables.",
            "short",
            f"topk(8, {by('max', 'amas_state_rows', 'table')})",
        ),
        row("Cache"),
        graph(
            "Cache hit rate",
            "Lookups that memory or Redis served, by kind.",
            "percentunit",
            rate("amas_cache_lookups_total", "kind", 'level!="source"')
            + " / "
            + rate("amas_cache_lookups_total", "kind"),
        ),
        graph(
            "Cache lookups",
            "By the level that served them. Source is a miss.",
            "ops",
            rate("amas_cache_lookups_total", "level"),
        ),
        graph(
            "Cache latency p95",
            "By the level that served the lookup.",
            "s",
            quantile(0.95, "amas_cache_lookup_duration_seconds", "level"),
        ),
        graph(
            "Cache memory",
            "Size of the entries in each node's memory.",
            "bytes",
            by("sum", "amas_cache_memory_bytes", "instance"),
        ),
        states(
            "Redis circuit breaker",
            "Open while a node cannot use Redis. Closed if no Redis is configured.",
            by("max", "amas_cache_redis_breaker_open", "instance"),
            [("closed", "green"), ("open", "red")],
        ),
        graph(
            "Redis errors and evictions",
            "A Redis error is a miss or a dropped write, never a failed request.",
            "ops",
            {
                "{{reason}}": rate("amas_cache_redis_errors_total", "reason"),
                "evicted from memory": rate("amas_cache_evictions_total"),
            },
        ),
        states(
            "Object store",
            "Failing while a node cannot use the store. Ok if none is configured.",
            by("max", "amas_object_store_failing", "instance"),
            [("ok", "green"), ("failing", "red")],
        ),
        graph(
            "Object store requests",
            "Including probes and repeated requests.",
            "ops",
            rate("amas_object_store_requests_total", "result"),
        ),
        graph(
            "Failed object deletions",
            "The bytes of these deleted files are still in the bucket.",
            "ops",
            rate("amas_object_store_failed_deletions_total"),
        ),
    ],
    ("realtime", "Events and security"): [
        graph(
            "Event clients",
            "Open WebSocket and server-sent event connections.",
            "short",
            {
                "WebSocket": by("sum", "amas_websocket_connections_active"),
                "SSE": by("sum", "amas_event_streams_active"),
            },
        ),
        graph("Event lag p95", "The target is 100 ms.", "s", quantile(0.95, "amas_ws_event_lag_seconds", "instance")),
        graph(
            "Resumed subscriptions",
            "A client that cannot resume receives a snapshot.",
            "ops",
            rate("amas_ws_resume_total", "result"),
        ),
        graph(
            "WebSocket disconnects",
            "By close code: 1012 is a drain, 1013 a slow client.",
            "ops",
            rate("amas_ws_disconnects_total", "code"),
        ),
        graph(
            "Send queues", "Bytes queued for slow clients.", "bytes", by("sum", "amas_ws_send_queue_bytes", "instance")
        ),
        graph(
            "Stream items",
            "Items that workers added to the streams of tasks.",
            "ops",
            rate("amas_stream_items_total", "instance"),
        ),
        graph(
            "Stream readers",
            "Clients that follow the stream of a task.",
            "short",
            by("sum", "amas_stream_readers", "instance"),
        ),
        graph(
            "Stream resets",
            "A reader starts again if its place in a stream was dropped or replaced.",
            "ops",
            rate("amas_stream_resets_total", "instance"),
        ),
        graph(
            "Authorization decisions", "Requests by decision.", "reqps", rate("amas_authz_decisions_total", "decision")
        ),
        graph(
            "OPA decisions",
            "Only if an Open Policy Agent is configured.",
            "reqps",
            rate("amas_policy_decisions_total", "decision"),
        ),
        graph("Audit chain length", "Number of audit records.", "short", by("max", "amas_audit_chain_length")),
        graph(
            "Redactions",
            "Redacted personal data and credentials, by kind.",
            "ops",
            rate("amas_pii_redactions_total", "entity"),
        ),
        graph(
            "Certificate expiry",
            "Time until each node's peer certificate expires.",
            "s",
            by("min", "amas_peer_certificate_expiry_timestamp_seconds", "instance") + " - time()",
        ),
    ],
}

FILES = {FOLDER / f"{name}.json": render(name, title, panels) for (name, title), panels in DASHBOARDS.items()}

if __name__ == "__main__":
    for path, text in FILES.items():
        path.write_text(text)
