#!/usr/bin/env python3
"""Defines the seven dashboards. Run it to write dashboards/*.json; ../check fails if those are stale."""

from panels import FOLDER, by, graph, quantile, rate, render, row, series, stat, states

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
        graph("Error budget burn rate", "At 1, the budget lasts exactly 30 days.", "short",
              {window: f"{errors(window)} / 0.001" for window in ["5m", "1h", "6h", "3d"]}),
        graph("Top routes by error rate", "Fraction of responses with status 5xx.", "percentunit",
              "topk(5, %s)" % share(HTTP + "_count", "http_route", 'http_response_status_code=~"5.."', COUNTED)),
        graph("Slowest routes", "Latency p95, excluding long polls, model calls and streams.", "s",
              f"topk(5, {quantile(0.95, HTTP, 'http_route', IMMEDIATE)})"),
        graph("Task failure rate", "Fraction of finished tasks that failed.", "percentunit",
              share("amas_task_executions_total", "", 'status="failed"')),
    ],
    ("cluster", "Cluster and Raft"): [
        stat("Leaders", "One, except during an election.", "none",
             by("sum", "amas_raft_role", "", 'role="leader"'), least=1),
        stat("Failure tolerance", "Voters that can fail without loss of quorum.", "none",
             by("max", "amas_cluster_failure_tolerance"), least=1),
        stat("Raft term", "Increases with each election.", "none", by("max", "amas_raft_term")),
        stat("Running versions", "More than one during a rolling upgrade.", "none",
             f"count({by('max', 'amas_build_info', 'version')})"),
        states("Leader", "A gap means that the node could not be scraped.",
               by("max", "amas_raft_role", "instance", 'role="leader"'),
               [("follower", "blue"), ("leader", "green")]),
        graph("Members", "By role and state.", "none", by("max", "amas_cluster_members", "role, state") + " > 0"),
        graph("Commit latency p99", "From proposal to result.", "s",
              quantile(0.99, "amas_raft_commit_duration_seconds", "instance")),
        graph("WAL fsync latency p99", "Duration of one write-ahead log sync.", "s",
              quantile(0.99, "amas_raft_wal_fsync_duration_seconds", "instance")),
        graph("Apply latency p99", "Time to apply one batch of entries.", "s",
              quantile(0.99, "amas_raft_apply_duration_seconds", "instance")),
        graph("Peer round-trip time", "Between each pair of members.", "s",
              by("max", "amas_raft_peer_rtt_seconds", "instance, peer")),
        graph("Replication lag", "Committed entries not yet replicated to the member.", "short",
              by("max", "amas_raft_replication_lag_entries", "peer")),
        graph("Pending proposals", "Proposals waiting for a result.", "short",
              by("sum", "amas_raft_proposals_pending", "instance")),
        graph("Failed proposals", "By reason.", "ops", rate("amas_raft_proposals_failed_total", "reason")),
        graph("Snapshot operations", "By operation and result.", "ops", rate("amas_raft_snapshots_total", "op, result")),
        graph("CPU usage", "Cores used by the node, excluding tool processes.", "short",
              rate("process_cpu_seconds_total", "instance")),
        graph("Resident memory", "Excluding tool processes.", "bytes", by("sum", "process_resident_memory_bytes", "instance")),
        graph("Event loop lag p99", "Increases when the CPU is saturated.", "s",
              quantile(0.99, "amas_runtime_loop_lag_seconds", "instance")),
        graph("File descriptor usage", "Fraction of the limit.", "percentunit",
              by("sum", "process_open_fds", "instance") + " / " + by("sum", "process_max_fds", "instance")),
    ],
    ("api", "API"): [
        graph("Request rate", "By route, excluding probes.", "reqps",
              rate(HTTP + "_count", "http_request_method, http_route", COUNTED)),
        graph("Responses by status code", "Excluding probes.", "reqps",
              rate(HTTP + "_count", "http_response_status_code", COUNTED)),
        graph("Request latency", "Excluding long polls, model calls and streams. Exemplars link to traces.", "s",
              {f"p{percent}": quantile(percent / 100, HTTP, "", IMMEDIATE) for percent in [50, 95, 99]}),
        graph("Requests in flight", "The load balancer should spread these evenly.", "short",
              by("sum", "http_server_active_requests", "instance")),
        graph("Forwarded requests", "Proposals and reads forwarded to the leader.", "reqps",
              rate("amas_forwarded_requests_total", "result")),
        graph("Held and replayed requests", "Requests held during an election, and idempotent replays.", "reqps",
              {"held": rate("amas_hold_duration_seconds_count"), "replayed": rate("amas_idempotency_replays_total")}),
        graph("Rejected requests", "Rejected by admission control or a rate limit.", "reqps",
              rate("amas_admission_rejections_total", "reason")),
        states("Drain state", "A node drains before it shuts down.", by("max", "amas_drain_state", "instance"),
               [("serving", "green"), ("draining", "orange")]),
        graph("Log lines", "By level.", "ops", rate("amas_log_messages_total", "level")),
        graph("Span export", "Spans exported to the collector, and dropped.", "ops",
              {"exported": rate("amas_trace_spans_exported_total"), "dropped": rate("amas_trace_spans_dropped_total")}),
    ],
    ("tasks", "Tasks and agents"): [
        graph("Finished tasks", "By final status.", "ops", rate("amas_task_executions_total", "status")),
        graph("Queue depth", "Tasks waiting for an executor slot.", "short", by("max", "amas_task_queue_depth")),
        graph("Task duration", "From start to final status.", "s",
              {f"p{percent}": quantile(percent / 100, "amas_task_duration_seconds") for percent in [50, 95]}),
        graph("Slot utilization", "Fraction of executor.slots in use.", "percentunit",
              by("sum", "amas_tasks_running", "instance") + " / " + by("sum", "amas_executor_slots", "instance")),
        graph("Task recovery", "Released assignments, fenced commits and dead letters.", "ops",
              {"released": rate("amas_task_assignments_total", "", 'result="released"'),
               "fenced": rate("amas_task_fenced_commits_total"), "dead letters": rate("amas_task_dead_letters_total")}),
        graph("Agent runs", "By agent and status.", "ops", rate("amas_agent_executions_total", "agent, status")),
        graph("Agent duration p95", "Including tools and model calls.", "s",
              quantile(0.95, "amas_agent_duration_seconds", "agent")),
        graph("Result quality", "Mean quality score per agent.", "percentunit",
              rate("amas_agent_quality_ratio_sum", "agent") + " / " + rate("amas_agent_quality_ratio_count", "agent")),
        graph("Reports without the model", "Fraction of reports built without the configured model.", "percentunit",
              share("amas_agent_model_reports_total", "", 'model="missing"')),
        graph("Tool failure rate", "Fraction of tool runs that failed.", "percentunit",
              share("amas_agent_tool_runs_total", "agent", 'result="failed"')),
        graph("Cost per hour", "Cost of the agents' model calls.", "currencyUSD",
              "3600 * " + rate("amas_agent_cost_usd_total", "agent")),
        row("Inputs"),
        graph("Uploaded", "Bytes of the uploads that the nodes have stored.", "Bps",
              rate("amas_upload_bytes_total")),
        graph("Input fetches", "Uploads, git repositories and file URLs fetched for steps.", "ops",
              rate("amas_input_fetches_total", "kind, outcome")),
        row("Prediction and selection"),
        states("Model health", "While the models are unhealthy, agents are selected from the table.",
               by("max", "amas_model_health", "instance", 'health="healthy"'), [("unhealthy", "red"), ("healthy", "green")]),
        graph("Prediction error", "Each model beside its baseline; lower is better.", "short",
              by("max", "amas_model_error", "model, predictor")),
        graph("Duration p90 coverage", "Fraction of recent steps within their predicted p90. The target is 90%.", "percentunit",
              by("max", "amas_model_duration_coverage_ratio")),
        graph("Recommended nodes", "Nodes with slots: needed for the next 15 minutes, and running.", "none",
              {"recommended": by("max", "amas_recommended_nodes"), "running": f"count({series('amas_executor_slots')} > 0)"}),
        graph("Learned examples", "All nodes should be at the same example.", "short",
              by("max", "amas_model_examples", "instance")),
        graph("Detected drifts", "Drops in an agent's results. Retraining counts them again.", "none",
              by("max", "amas_model_drifts")),
    ],
    ("providers", "AI providers"): [
        states("Circuit breakers", "One per provider, shared by all nodes.", by("max", "amas_breaker_state", "provider"),
               [("closed", "green"), ("half-open", "orange"), ("open", "red")]),
        graph("Provider calls", "By provider and outcome.", "reqps", rate("amas_ai_provider_calls_total", "provider, outcome")),
        graph("Provider error rate", "Fraction of calls that failed.", "percentunit",
              share("amas_ai_provider_calls_total", "provider", 'outcome!~"completed|overtaken"')),
        graph("Provider latency p95", "Time to the last token.", "s",
              quantile(0.95, "gen_ai_client_operation_duration_seconds", "gen_ai_provider_name")),
        graph("Token rate", "Input and output tokens per second.", "short",
              {kind: rate(f"gen_ai_client_inference_usage_{kind}_tokens_total") for kind in ["input", "output"]}),
        graph("Cost per hour", "At the configured prices.", "currencyUSD",
              "3600 * " + rate("amas_ai_provider_cost_usd_total", "provider")),
        graph("API keys", "By state. A disabled key needs operator action.", "none",
              by("max", "amas_ai_provider_keys", "provider, state") + " > 0"),
        graph("Hedged requests and cache", "Hedged calls, and response cache hits and misses.", "reqps",
              {"hedges": rate("amas_ai_provider_hedges_total"), "hits": rate("amas_cache_hits_total"),
               "misses": rate("amas_cache_misses_total")}),
    ],
    ("data", "PostgreSQL and disks"): [
        states("Health checks", "As reported by /api/v1/health.",
               by("min", "amas_health_check", "name, instance"), [("unhealthy", "red"), ("healthy", "green")]),
        graph("PostgreSQL connections", "Summed over all pools.", "short",
              {"{{db_client_connection_state}}": by("sum", "db_client_connections", "db_client_connection_state"),
               "requests waiting": by("sum", "db_client_connection_pending_requests")}),
        graph("Query rate", "By operation. Failed queries are labelled with the error type.", "ops",
              rate(DB + "_count", "db_operation_name, error_type")),
        graph("Query latency p95", "The target is 50 ms.", "s", quantile(0.95, DB, "db_operation_name")),
        graph("Outbox size", "Changes not yet written to PostgreSQL.", "short",
              {"tasks": by("max", "amas_outbox_pending"), "audit records": by("max", "amas_audit_records_pending")}),
        graph("Outbox age", "Age of the oldest unwritten change.", "s", by("max", "amas_outbox_oldest_age_seconds")),
        graph("Free disk space", "The forecast extrapolates the last hour.", "bytes",
              {"{{instance}}": series("amas_volume_available_bytes"),
               "{{instance}} in 4 h": f"predict_linear({series('amas_volume_available_bytes')}[1h], 4 * 3600)"}),
        graph("Replicated state size", "Rows in the largest tables.", "short",
              f"topk(8, {by('max', 'amas_state_rows', 'table')})"),
    ],
    ("realtime", "Events and security"): [
        graph("Event clients", "Open WebSocket and server-sent event connections.", "short",
              {"WebSocket": by("sum", "amas_websocket_connections_active"), "SSE": by("sum", "amas_event_streams_active")}),
        graph("Event lag p95", "The target is 100 ms.", "s", quantile(0.95, "amas_ws_event_lag_seconds", "instance")),
        graph("Resumed subscriptions", "A client that cannot resume receives a snapshot.", "ops",
              rate("amas_ws_resume_total", "result")),
        graph("WebSocket disconnects", "By close code: 1012 is a drain, 1013 a slow client.", "ops",
              rate("amas_ws_disconnects_total", "code")),
        graph("Send queues", "Bytes queued for slow clients.", "bytes", by("sum", "amas_ws_send_queue_bytes", "instance")),
        graph("Authorization decisions", "Requests by decision.", "reqps", rate("amas_authz_decisions_total", "decision")),
        graph("OPA decisions", "Only if an Open Policy Agent is configured.", "reqps",
              rate("amas_policy_decisions_total", "decision")),
        graph("Audit chain length", "Number of audit records.", "short", by("max", "amas_audit_chain_length")),
        graph("Redactions", "Redacted personal data and credentials, by kind.", "ops",
              rate("amas_pii_redactions_total", "entity")),
        graph("Certificate expiry", "Time until each node's peer certificate expires.", "s",
              by("min", "amas_peer_certificate_expiry_timestamp_seconds", "instance") + " - time()"),
    ],
}

FILES = {FOLDER / f"{name}.json": render(name, title, panels) for (name, title), panels in DASHBOARDS.items()}

if __name__ == "__main__":
    for path, text in FILES.items():
        path.write_text(text)
