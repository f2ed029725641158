// Generated from /openapi.json by ./cluster/dashboard --types. Do not edit.

export interface Schemas {
  "AGUIRequest": {
    "context"?: unknown;
    "forwardedProps"?: unknown;
    "messages": Array<Record<string, unknown>>;
    "resume"?: unknown;
    "runId": string;
    "threadId": string;
  };
  "AISDKRequest": {
    "context"?: unknown;
    "if_busy"?: "queue" | "reject" | "steer";
    "messages": Array<Record<string, unknown>>;
    "trigger"?: string;
  };
  "APIKey": {
    "created_at"?: string;
    "expires_at"?: string | null;
    "key_id": string;
    "last_used_at"?: string | null;
    "queues"?: Array<string>;
    "scopes": Array<string>;
    "team"?: string | null;
    "title": string;
  };
  "APIKeyList": {
    "api_keys": Array<Schemas["APIKey"]>;
    "next_cursor": string | null;
    "total": number;
  };
  "Account": {
    "credential": {
      "id"?: string;
      "kind": "operator_key" | "login" | "api_key" | "identity_provider";
    };
    "expires_at"?: string | null;
    "name": string;
    "permissions": Array<string>;
    "reaches_all_tasks"?: boolean;
    "reaches_all_teams"?: boolean;
    "teams"?: Array<string>;
    "user": Schemas["User"] | null;
  };
  "Agent": {
    "agent_id": string;
    "behind"?: Array<{
      "agent_id": string;
      "task_type": string;
    }>;
    "built_in": boolean;
    "cancel_grace_seconds"?: number;
    "child_task_types"?: Array<string>;
    "conversation"?: boolean;
    "conversation_agents"?: Array<string>;
    "created_at"?: string;
    "created_by"?: string;
    "description"?: string;
    "figures"?: Schemas["RunFigures"] | null;
    "idle_seconds"?: number;
    "max_turns"?: number | null;
    "model"?: string | null;
    "name": string;
    "needs_any_of"?: Array<string>;
    "needs_one_of"?: Array<string>;
    "overrides"?: Array<string>;
    "parameters"?: Array<{
      "description": string;
      "name": string;
      "schema": Record<string, unknown>;
    }>;
    "prompt"?: string;
    "queue"?: string | null;
    "record_days"?: number;
    "replay_model_calls"?: boolean;
    "revision"?: number;
    "shared"?: boolean;
    "takes_any_input"?: boolean;
    "target"?: Array<string>;
    "task_types": Array<string>;
    "team"?: string | null;
    "tools": Array<{
      "description": string;
      "name": string;
    }>;
    "updated_at"?: string;
    "updated_by"?: string;
    "version"?: number;
  };
  "AgentChange": {
    "cancel_grace_seconds"?: number;
    "child_task_types"?: Array<string>;
    "conversation"?: boolean;
    "conversation_agents"?: Array<string>;
    "description"?: string;
    "idle_seconds"?: number;
    "max_turns"?: number;
    "model"?: string;
    "name"?: string;
    "overrides"?: Array<"prompt" | "model">;
    "prompt"?: string;
    "queue"?: string | null;
    "record_days"?: number;
    "replay_model_calls"?: boolean;
    "shared"?: boolean;
    "task_types"?: Array<string>;
    "team"?: string | null;
    "tools"?: Array<string>;
  };
  "AgentFiguresList": {
    "agents": Array<{
      "agent_id": string;
      "buckets": Array<{
        "cost_usd": number;
        "count": number;
        "duration_seconds": {
          "p50": number | null;
          "p95": number | null;
        };
        "quality_score": number | null;
        "start": string;
        "statuses": Record<string, number>;
        "success_rate": number | null;
        "tokens": {
          "input": number;
          "output": number;
        };
      }>;
      "totals": Schemas["RunFigures"];
    }>;
    "bucket": "minute" | "hour" | "day" | "week";
    "from": string;
    "next_cursor": string | null;
    "to": string;
    "total": number;
  };
  "AgentList": {
    "agents": Array<Schemas["Agent"]>;
    "next_cursor": string | null;
    "total": number;
  };
  "AgentTrends": {
    "agent_id": string;
    "bucket": "minute" | "hour" | "day";
    "canary": {
      "current_totals": Schemas["TrendTotals"];
      "current_version": string;
      "percent": number;
      "queue": string;
      "since": string;
      "totals": Schemas["TrendTotals"];
      "version": string;
    } | null;
    "changes": Array<{
      "at": string;
      "kind": "version" | "model" | "prompt";
      "percent": number;
      "previous": string | null;
      "value": string | null;
    }>;
    "from": string;
    "series": Array<{
      "buckets": Array<{
        "cost_usd": number;
        "duration_seconds": {
          "p50": number | null;
          "p95": number | null;
        };
        "failures": number;
        "runs": number;
        "scores": Array<{
          "count": number;
          "mean": number;
          "name": string;
        }>;
        "start": string;
        "tokens": number;
      }>;
      "key": string | null;
      "totals": Schemas["TrendTotals"];
    }>;
    "split": "version" | "model" | "prompt" | null;
    "state_conflicts": Array<{
      "counted_for": string;
      "failures": number;
      "last_at": string;
      "version": string;
      "written_by": string;
    }>;
    "to": string;
    "totals": Schemas["TrendTotals"];
  };
  "AnyValue": unknown;
  "AuditList": {
    "next_cursor": string | null;
    "partial"?: boolean;
    "records": Array<Schemas["AuditRecord"]>;
    "total": number;
  };
  "AuditRecord": {
    "action": string;
    "actor": string;
    "address"?: string;
    "count"?: number;
    "details"?: string;
    "hash": string;
    "number": number;
    "occurred_at"?: string;
    "request_id"?: string;
    "resource"?: string;
    "result": "done" | "refused" | "failed";
    "revision"?: number;
    "tenant"?: string;
    "time_us"?: number;
  };
  "AuditVerdict": {
    "checkpoints"?: number;
    "detail"?: string | null;
    "first_broken": number | null;
    "next_present"?: number | null;
    "reason"?: string | null;
    "sound": boolean;
    "sound_records": number;
  };
  "AutomationStatus": {
    "pause_reason": "operator" | "restore" | null;
    "paused": boolean;
    "pending_deliveries": number;
    "pending_events": number;
    "uncertain_deliveries": number;
  };
  "Backtest": {
    "agent": string;
    "backtest_id": string;
    "budget_usd": number;
    "completed_at": string | null;
    "control": {
      "finished": number;
      "outcomes": {
        "different": number;
        "diverged": number;
        "failed": number;
        "hidden": number;
        "same": number;
      };
      "total": number;
      "version": string | null;
    } | null;
    "control_runs": Array<{
      "after": {
        "cost_usd": number;
        "model_seconds": number;
        "tokens": number;
      };
      "before": {
        "cost_usd": number;
        "model_seconds": number;
        "tokens": number;
      };
      "first_difference": {
        "checkpoint": string | null;
        "message": string;
      } | null;
      "number": number;
      "outcome": "same" | "different" | "diverged" | "hidden" | "failed" | null;
      "score": number | null;
      "score_task_id": string | null;
      "spent_usd": number;
      "subject": string | null;
      "task_id": string;
    }>;
    "created_at": string;
    "created_by": string;
    "finished": number;
    "model": string;
    "outcomes": {
      "different": number;
      "diverged": number;
      "failed": number;
      "hidden": number;
      "same": number;
    };
    "overrides": Array<string>;
    "prompt": string;
    "runs": Array<{
      "after": {
        "cost_usd": number;
        "model_seconds": number;
        "tokens": number;
      };
      "before": {
        "cost_usd": number;
        "model_seconds": number;
        "tokens": number;
      };
      "first_difference": {
        "checkpoint": string | null;
        "message": string;
      } | null;
      "number": number;
      "outcome": "same" | "different" | "diverged" | "hidden" | "failed" | null;
      "score": number | null;
      "score_task_id": string | null;
      "spent_usd": number;
      "subject": string | null;
      "task_id": string;
    }>;
    "scorer": string | null;
    "spent_usd": number;
    "status": "running" | "completed" | "cancelled";
    "total": number;
    "version": string | null;
  };
  "BacktestComparison": {
    "first_difference": {
      "checkpoint": string | null;
      "message": string;
    } | null;
    "outcome": "same" | "different" | "diverged" | "hidden" | "failed" | null;
    "rows": Array<{
      "after": string | null;
      "before": string | null;
      "name": string;
    }>;
    "subject": string | null;
    "task_id": string;
  };
  "BacktestList": {
    "backtests": Array<{
      "agent": string;
      "backtest_id": string;
      "budget_usd": number;
      "completed_at": string | null;
      "control": {
        "finished": number;
        "outcomes": {
          "different": number;
          "diverged": number;
          "failed": number;
          "hidden": number;
          "same": number;
        };
        "total": number;
        "version": string | null;
      } | null;
      "created_at": string;
      "created_by": string;
      "finished": number;
      "model": string;
      "outcomes": {
        "different": number;
        "diverged": number;
        "failed": number;
        "hidden": number;
        "same": number;
      };
      "overrides": Array<string>;
      "scorer": string | null;
      "spent_usd": number;
      "status": "running" | "completed" | "cancelled";
      "total": number;
      "version": string | null;
    }>;
  };
  "BacktestRequest": {
    "agent": string;
    "budget_usd": number;
    "limit"?: number;
    "model"?: string;
    "prompt"?: string;
    "repeat"?: number;
    "scorer"?: string;
    "since"?: string;
    "task_ids"?: Array<string>;
    "version"?: string;
  };
  "BatchedResponses": {
    "checkpoints": Array<{
      "body": unknown;
      "status": number;
    }>;
    "completions": Array<{
      "body": unknown;
      "status": number;
    }>;
  };
  "CallbackKeys": {
    "keys": Array<string>;
  };
  "Cancellation": {
    "reason"?: string;
  };
  "CancellingLeases": {
    "cancelling": Array<number>;
  };
  "ChatCompletion": {
    "choices"?: Array<{
      "finish_reason"?: string;
      "index"?: number;
      "message"?: {
        "content"?: string | null;
        "role"?: string;
        "tool_calls"?: Array<unknown>;
      };
    }>;
    "created"?: number;
    "id"?: string;
    "model"?: string;
    "object"?: string;
    "usage"?: {
      "completion_tokens"?: number;
      "prompt_tokens"?: number;
      "total_tokens"?: number;
    };
  };
  "ChatFeedback": {
    "id": string;
    "rating": "down" | "up";
  };
  "ChatMessages": {
    "messages": Array<Record<string, unknown>>;
  };
  "ChatRequest": {
    "audio"?: never | null;
    "function_call"?: never | null;
    "functions"?: never | null;
    "logprobs"?: boolean | null;
    "max_completion_tokens"?: number | null;
    "max_tokens"?: number | null;
    "messages": Array<{
      "content": string | Array<{
        "text": string;
      } | {
        "image_url": {
          "url": string;
        };
      } | {
        "type": string;
      }>;
      "role": "system" | "developer" | "user" | "assistant";
    } | {
      "content"?: string | Array<{
        "text": string;
      } | {
        "image_url": {
          "url": string;
        };
      } | {
        "type": string;
      }> | null;
      "role": "assistant";
      "tool_calls": Array<{
        "function": {
          "arguments": string;
          "name": string;
        };
        "id": string;
      }>;
    } | {
      "content": string | Array<{
        "text": string;
      } | {
        "image_url": {
          "url": string;
        };
      } | {
        "type": string;
      }>;
      "role": "tool";
      "tool_call_id": string;
    }>;
    "modalities"?: ["text"] | null;
    "model"?: string | null;
    "n"?: 1 | null;
    "parallel_tool_calls"?: boolean | null;
    "response_format"?: {
      "type": "text" | "json_object";
    } | {
      "json_schema": {
        "name": string;
        "schema"?: unknown;
        "strict"?: boolean | null;
      };
      "type": "json_schema";
    } | null;
    "seed"?: number | null;
    "stop"?: string | Array<string> | null;
    "stream"?: boolean | null;
    "stream_options"?: {
      "include_usage"?: boolean | null;
    } | null;
    "temperature"?: number | null;
    "tool_choice"?: "auto" | "none" | "required" | {
      "function": {
        "name": string;
      };
    } | {
      "allowed_tools": {
        "tools": Array<unknown>;
      };
      "type": "allowed_tools";
    } | null;
    "tools"?: Array<{
      "function": {
        "description"?: string | null;
        "name": string;
        "parameters"?: unknown;
        "strict"?: boolean | null;
      };
      "type": "function";
    }> | null;
    "top_p"?: number | null;
    "web_search_options"?: unknown | null;
  };
  "Checkpoint": {
    "cancelling"?: boolean;
    "name": string;
    "stored"?: boolean;
    "value": unknown;
  };
  "CheckpointPage": {
    "approvals": Record<string, {
      "approved_by": string;
      "details": Record<string, unknown>;
      "reason": string;
      "sequence"?: number;
      "subject": string;
    }>;
    "checkpoints": Array<{
      "call": string | null;
      "directory"?: {
        "packs": Array<string>;
      };
      "discarded"?: boolean;
      "error"?: Record<string, unknown>;
      "follows_dropped_message"?: boolean;
      "name": string;
      "once"?: "started" | "unknown" | "settled";
      "pending"?: boolean;
      "sequence": number;
      "value"?: unknown;
      "value_bytes"?: number;
    }>;
    "more_parts"?: boolean;
    "next_cursor": string | null;
    "open_approval"?: {
      "details": Record<string, unknown>;
      "name": string;
      "sequence": number;
      "subject": string;
    } | null;
    "parts"?: Array<{
      "name": string;
      "note": string;
    }>;
    "rejections": Record<string, {
      "details": Record<string, unknown>;
      "reason": string;
      "rejected_by": string;
      "sequence": number;
      "subject": string;
      "timed_out": boolean;
    }>;
  };
  "ChildList": {
    "children": Array<{
      "children": number;
      "children_cost_usd": number;
      "completed_at": string | null;
      "cost_usd": number;
      "created_at": string;
      "error_details": {
        "message": string | null;
        "reason": string;
        "subject": string | null;
      } | null;
      "status": "pending" | "assigned" | "executing" | "waiting_approval" | "cancelling" | "completed" | "failed" | "cancelled";
      "task_id": string;
      "task_type": string;
      "title": string;
      "waiting": Schemas["Waiting"] | null;
    }>;
    "next_cursor": string | null;
  };
  "ChildOutcomes": {
    "tasks": Array<{
      "cost_usd": number;
      "error_details": unknown;
      "result": unknown;
      "status": "pending" | "assigned" | "executing" | "waiting_approval" | "cancelling" | "completed" | "failed" | "cancelled";
      "summary": string | null;
      "task_id": string;
      "task_type": string;
      "title": string;
    } | null>;
  };
  "Cluster": {
    "alarms": Array<{
      "alarm": string;
      "member": string;
    }>;
    "changing": Array<number>;
    "clock": {
      "deletion_lag_seconds": number;
      "majority_agrees": boolean;
      "unsettled_jump_seconds": number;
    };
    "cluster_id": string | null;
    "failure_tolerance": number;
    "generation": number;
    "has_quorum": boolean;
    "indices": Record<string, unknown>;
    "leader": string | null;
    "machine_version": number;
    "members": Array<{
      "availability": string | null;
      "boot_id": number | null;
      "clock_skew_seconds": number | null;
      "http_address": string | null;
      "lag_entries": number | null;
      "last_contact_seconds": number | null;
      "leader": boolean;
      "machine_version_max": number | null;
      "match_index": number | null;
      "member_id": number;
      "name": string;
      "peer_address": string | null;
      "reachable": boolean;
      "role": "voter" | "joining" | "gateway";
      "round_trip_seconds": number | null;
      "self": boolean;
      "slots": number | null;
      "status": "available" | "suspended" | "left" | "joining" | "lagging" | "unreachable";
      "used_slots": number | null;
      "version": string | null;
      "waits_for": string | null;
    }>;
    "next_cursor": string | null;
    "node": string;
    "ready": boolean;
    "role": string;
    "seen_by": string;
    "seen_seconds_ago": number;
    "state_hash": string;
    "tasks": Record<string, number>;
    "term": number;
    "total": number;
    "unready_reason": string | null;
    "waits_for": string | null;
  };
  "ClusterSettings": {
    "admission_limit_bytes"?: number;
    "admission_limit_tasks"?: number;
    "cancel_timeout_milliseconds"?: number;
    "default_max_attempts"?: number;
    "event_retention_days"?: number;
    "event_window_bytes"?: number;
    "event_window_count"?: number;
    "eviction_grace_milliseconds"?: number;
    "history_limit_bytes"?: number;
    "idempotency_limit"?: number;
    "idempotency_milliseconds"?: number;
    "learned_selection"?: number;
    "poison_node_deaths"?: number;
    "result_limit_bytes"?: number;
    "retained_limit_bytes"?: number;
    "task_retention_days"?: number;
    "task_visibility"?: "all" | "team" | null;
    "tasks_per_user"?: number;
    "tombstone_limit"?: number;
    "tombstone_milliseconds"?: number;
    "type_limits"?: Record<string, number>;
  };
  "ClusterSettingsChange": {
    "admission_limit_bytes"?: number | null;
    "admission_limit_tasks"?: number | null;
    "cancel_timeout_milliseconds"?: number | null;
    "default_max_attempts"?: number | null;
    "event_retention_days"?: number | null;
    "event_window_bytes"?: number | null;
    "event_window_count"?: number | null;
    "eviction_grace_milliseconds"?: number | null;
    "history_limit_bytes"?: number | null;
    "idempotency_limit"?: number | null;
    "idempotency_milliseconds"?: number | null;
    "learned_selection"?: number | null;
    "poison_node_deaths"?: number | null;
    "result_limit_bytes"?: number | null;
    "retained_limit_bytes"?: number | null;
    "task_retention_days"?: number | null;
    "task_visibility"?: "all" | "team" | null;
    "tasks_per_user"?: number | null;
    "tombstone_limit"?: number | null;
    "tombstone_milliseconds"?: number | null;
    "type_limits"?: Record<string, number | null>;
  };
  "CompactedResponse": {
    "id": string;
    "object": string;
    "output": Array<{
      "type": string;
    }>;
  };
  "CompactionRequest": {
    "input": string | Array<unknown>;
    "model"?: string | null;
  };
  "Conversation": {
    "agent": string;
    "created_at": string;
    "customer": string | null;
    "history_length": number;
    "key": string;
    "queued_turns": number;
    "revision": string;
    "state": unknown;
    "state_lost": boolean;
    "status": "idle" | "running" | "failed" | "waiting_approval";
    "team": string | null;
    "turns": number;
    "updated_at": string;
    "user": string | null;
  };
  "ConversationChange": {
    "history"?: Array<unknown>;
    "revision": string;
    "state"?: unknown;
  };
  "ConversationHistory": {
    "items": Array<unknown>;
    "length": number;
    "start": number;
  };
  "ConversationList": {
    "conversations": Array<Schemas["ConversationSummary"]>;
    "next_cursor": string | null;
    "unreadable": number;
  };
  "ConversationName": {
    "agent": string;
    "key": string;
    "team"?: string;
    "user"?: string;
  };
  "ConversationState": {
    "state": unknown;
  };
  "ConversationSummary": {
    "agent": string;
    "created_at": string;
    "customer": string | null;
    "history_length": number;
    "key": string;
    "queued_turns": number;
    "revision": string;
    "state_lost": boolean;
    "status": "idle" | "running" | "failed" | "waiting_approval";
    "team": string | null;
    "turns": number;
    "updated_at": string;
    "user": string | null;
  };
  "ConversationToken": {
    "expires_at": string;
    "sender": string;
    "token": string;
  };
  "CreatedAPIKey": {
    "created_at"?: string;
    "expires_at"?: string | null;
    "key": string | null;
    "key_id": string;
    "last_used_at"?: string | null;
    "queues"?: Array<string>;
    "scopes": Array<string>;
    "team"?: string | null;
    "title": string;
  };
  "CustomerErasure": {
    "conversations": number;
    "files": number;
    "finished_at": string | null;
    "started_at": string;
    "status": "erasing" | "finished";
    "tasks": number;
    "tokens": number;
  };
  "DeadLetter": {
    "assignee"?: string | null;
    "attempts"?: number;
    "created_by"?: string;
    "failed_at": string;
    "message"?: string;
    "reason": "deadline" | "max_attempts" | "poison" | "outcome_unknown";
    "task_id": string;
    "task_type"?: string;
    "title"?: string;
  };
  "DeadLetterList": {
    "dead_letters": Array<Schemas["DeadLetter"]>;
    "next_cursor": string | null;
    "total": number;
  };
  "DecidedWork": {
    "rules": number;
    "schedules": number;
    "skipped": Array<string>;
    "tasks": number;
  };
  "Decision": {
    "budget_usd"?: number;
    "reason"?: string;
    "request"?: string;
    "step"?: string;
  };
  "DeletedUploads": {
    "deleted": number;
    "kept": number;
  };
  "Delivery": {
    "action": string;
    "attempts": number;
    "created_at": string;
    "delivery_id": string;
    "error": string | null;
    "exchanges"?: Array<Schemas["Exchange"]>;
    "integration": string | null;
    "integration_id": string | null;
    "marker": string;
    "next_attempt_at": string | null;
    "parameters"?: Record<string, unknown>;
    "platform": string;
    "result": unknown;
    "source": string;
    "status": "pending" | "sending" | "delivered" | "failed" | "uncertain";
    "task_id": string | null;
    "updated_at": string;
  };
  "DeliveryList": {
    "deliveries": Array<Schemas["Delivery"]>;
    "next_cursor": string | null;
    "total": number;
  };
  "Directory": {
    "checkpoint": string | null;
    "packs": Array<Schemas["File"]>;
  };
  "Drain": {
    "drain"?: boolean;
  };
  "DryRun": {
    "context": Record<string, unknown>;
    "firings": Array<{
      "error": string | null;
      "parameters": Record<string, unknown> | null;
      "task": Record<string, unknown> | null;
    }>;
    "matches": boolean;
    "reason": string | null;
  };
  "DryRunRequest": {
    "event"?: Record<string, unknown> | null;
    "event_id"?: string | null;
    "event_type"?: string | null;
    "task_id"?: string | null;
  };
  "EmbeddingRequest": {
    "dimensions"?: number | null;
    "encoding_format"?: "float" | "base64" | null;
    "input": string | Array<string> | Array<number> | Array<Array<number>>;
    "model"?: string | null;
  };
  "Embeddings": {
    "data"?: Array<{
      "embedding"?: unknown;
      "index"?: number;
      "object"?: string;
    }>;
    "model"?: string;
    "object"?: string;
    "usage"?: {
      "completion_tokens"?: number;
      "prompt_tokens"?: number;
      "total_tokens"?: number;
    };
  };
  "Emitted": {
    "accepted": Array<number | null>;
  };
  "ErrorGroup": {
    "count": number;
    "id": string;
    "last_failed_at": string;
    "message": string;
    "pattern": string;
    "reason": string;
    "sample_task_ids": Array<string>;
    "task_type": string;
  };
  "ErrorGroupList": {
    "failed_tasks": number;
    "groups": Array<Schemas["ErrorGroup"]>;
    "partial": boolean;
    "total": number;
    "truncated": boolean;
  };
  "Event": {
    "channel": string;
    "data": Record<string, unknown>;
    "epoch": string;
    "event": string;
    "occurred_at": string;
    "offset": string;
    "task_id"?: string | null;
    "traceparent"?: string | null;
    "type": "event";
  };
  "EventList": {
    "events": Array<Schemas["Event"]>;
    "next_cursor": string | null;
    "partial": boolean;
    "total": number;
  };
  "EventType": {
    "example": Record<string, unknown>;
    "name": string;
    "summary": string;
  };
  "Exchange": {
    "duration_ms": number;
    "error": string | null;
    "method": string;
    "request_body": string;
    "response_body": string | null;
    "status": number | null;
    "time": string;
    "url": string;
  };
  "Execution": {
    "agent": string;
    "attempt": number;
    "completed_at": string | null;
    "cost_usd": number;
    "duration_seconds": number | null;
    "epoch": number | null;
    "error_details": {
      "message": string | null;
      "reason": string;
      "subject": string | null;
    } | null;
    "model": string | null;
    "node": string | null;
    "provider": string | null;
    "provider_attempts": Array<{
      "cost_usd"?: number;
      "elapsed_ms": number;
      "error"?: string;
      "outcome": string;
      "provider": string;
      "tokens"?: {
        "input": number;
        "output": number;
      };
    }>;
    "started_at": string | null;
    "status": string;
    "step": string;
    "summary": string | null;
    "tokens": {
      "input": number;
      "output": number;
    };
    "tools": Array<{
      "duration_seconds": number;
      "error"?: string;
      "name": string;
      "ok": boolean;
    }>;
  };
  "ExecutionList": {
    "executions": Array<Schemas["Execution"]>;
    "next_cursor": string | null;
    "total": number;
  };
  "Feedback": {
    "comment": string | null;
    "given_at": string | null;
    "given_by": string | null;
    "name": string;
    "score": number | null;
    "task_id": string;
  };
  "File": {
    "id": string;
    "media_type": string;
    "name": string;
    "sha256": string;
    "size": number;
    "type": "amas.file";
  };
  "FindingList": {
    "complete": boolean;
    "findings": Array<{
      "certainty": "measured" | "likely" | "possible";
      "cwe"?: string;
      "description": string;
      "doubt"?: string;
      "evidence": string;
      "fingerprint"?: string;
      "id": string;
      "location": {
        "line": number;
        "path": string;
        "pointer"?: string;
      };
      "remediation": string;
      "role"?: "product" | "test" | "example" | "documentation" | "generated" | "vendored";
      "rule": string;
      "severity": "critical" | "high" | "medium" | "low" | "info";
      "step": string;
      "title": string;
    }>;
    "next_cursor": string | null;
    "total": number;
  };
  "Firing": {
    "delivery_id": string | null;
    "delivery_status": "pending" | "sending" | "delivered" | "failed" | "uncertain" | null;
    "error": string | null;
    "outcome": "submitted" | "queued" | "duplicate" | "loop" | "failed" | "sent" | "unread";
    "rule_id": string;
    "task_id": string | null;
    "time": string;
  };
  "Flushed": {
    "claim"?: {
      "body": unknown;
      "status": number;
    };
    "results": Array<{
      "body": unknown;
      "status": number;
    }>;
  };
  "GraphQueries": {
    "neo4j": {
      "detail": string | null;
      "lag_seconds": number;
      "state": "disabled" | "connecting" | "current" | "behind" | "rebuilding" | "unavailable" | "refused";
    };
    "queries": Array<{
      "name": "dependencies" | "critical-path" | "execution-path" | "similar-tasks" | "shortest-path" | "agent-performance" | "best-agents" | "affinity" | "collaboration" | "blast-radius";
      "parameters": Array<{
        "description": string;
        "name": string;
        "required": boolean;
        "schema": Record<string, unknown>;
      }>;
      "summary": string;
    }>;
  };
  "GraphResult": {
    "columns": Array<{
      "name": string;
      "type": "text" | "task" | "status" | "time" | "list" | "boolean" | "integer" | "number" | "share" | "seconds" | "dollars";
    }>;
    "edges": Array<{
      "from": string;
      "to": string;
      "type": string;
      "weight": number | null;
    }>;
    "from": string | null;
    "nodes": Array<{
      "id": string;
      "kind": "task" | "agent" | "provider" | "target" | "user" | "task_type";
      "label": string;
      "name": string;
      "status": string | null;
    }>;
    "query": "dependencies" | "critical-path" | "execution-path" | "similar-tasks" | "shortest-path" | "agent-performance" | "best-agents" | "affinity" | "collaboration" | "blast-radius";
    "rows": Array<Record<string, unknown>>;
    "source": "neo4j" | "postgresql";
    "summary": Record<string, number | null>;
    "to": string | null;
    "truncated": boolean;
  };
  "Handshake": {
    "status": "waiting" | "received";
    "verification_token": string | null;
  };
  "Health": {
    "components": Array<{
      "detail": string | null;
      "name": string;
      "status": string;
    }>;
    "draining": boolean;
    "node": string | null;
    "status": "ok" | "degraded" | "down";
    "time": string;
    "version": string;
  };
  "HeldWorkList": {
    "next_cursor": string | null;
    "total": number;
    "users": Array<{
      "automation": number;
      "name": string;
      "tasks": number;
    }>;
  };
  "InboundEvent": {
    "data": Record<string, unknown>;
    "event_id": string;
    "firings": Array<Schemas["Firing"]>;
    "processed": boolean;
    "received_at": string;
    "type": string;
  };
  "InboundEventList": {
    "events": Array<Schemas["InboundEvent"]>;
    "next_cursor": string | null;
    "total": number;
  };
  "Integration": {
    "config": Record<string, unknown>;
    "created_at": string;
    "created_by": string;
    "credential_names": Array<string>;
    "enabled": boolean;
    "integration_id": string;
    "name": string;
    "pending_deliveries": number;
    "platform": string;
    "status": "active" | "disabled" | "rate_limited" | "failing";
    "team": string | null;
    "updated_at": string;
    "waits_until": string | null;
    "webhook_url": string;
  };
  "IntegrationChange": {
    "config"?: Record<string, unknown> | null;
    "credentials"?: Record<string, unknown> | null;
    "enabled"?: boolean | null;
    "name"?: string;
    "platform"?: "github" | "slack" | "n8n" | "notion" | "jira" | "salesforce";
    "team"?: string | null;
  };
  "IntegrationList": {
    "integrations": Array<Schemas["Integration"]>;
    "next_cursor": string | null;
    "total": number;
  };
  "IntegrationTest": {
    "details": unknown;
    "error": string | null;
    "exchanges": Array<Schemas["Exchange"]>;
    "ok": boolean;
  };
  "Job": {
    "agent": string;
    "approvals": Record<string, {
      "approved_by": string;
      "details": Record<string, unknown>;
      "reason": string;
      "sequence"?: number;
      "subject": string;
    }>;
    "attempt": number;
    "backtest"?: {
      "backtest_id": string;
      "model_checkpoints": Array<string>;
      "recorded_version": string | null;
    };
    "budget_left_usd": number | null;
    "cancel_grace_seconds": number;
    "cancelling": boolean;
    "checkpoints": Record<string, unknown>;
    "conversation"?: {
      "history_tail"?: Array<unknown>;
      "key": string;
      "public"?: boolean;
      "start"?: Schemas["LeasedTurn"];
      "turn": number;
    };
    "created_by": string;
    "customer": string | null;
    "deadline": string | null;
    "deferred": boolean;
    "description": string;
    "dry_replay": boolean;
    "features": Array<string>;
    "files": Array<Schemas["File"]>;
    "has_checkpoints": boolean;
    "idempotency_key": string;
    "inputs": Record<string, unknown>;
    "lease": string;
    "lease_seconds": number;
    "model": string;
    "overrides": Array<string>;
    "parameters": Record<string, unknown>;
    "parent_id": string | null;
    "prompt": string;
    "queue": string;
    "recorded": boolean;
    "replay_model_calls": boolean;
    "step": string;
    "target": string | null;
    "task_id": string;
    "task_type": string;
    "title": string;
    "traceparent": string | null;
    "version": string | null;
  };
  "Jobs": {
    "jobs": Array<Schemas["Job"]>;
  };
  "JoinStatus": {
    "ready": boolean;
    "value": {
      "kind": "children" | "cancelled";
      "tasks"?: Array<{
        "cost_usd": number;
        "error_details": unknown;
        "result": unknown;
        "status": "pending" | "assigned" | "executing" | "waiting_approval" | "cancelling" | "completed" | "failed" | "cancelled";
        "summary": string | null;
        "task_id": string;
        "task_type": string;
        "title": string;
      } | null>;
    } | null;
  };
  "Journal": {
    "complete": boolean;
    "entries": Array<Schemas["JournalEntry"]>;
    "messages": Record<string, Schemas["JournalMessage"]>;
    "next_cursor": string | null;
    "now": string;
    "shows_content": boolean;
    "tools": Record<string, Schemas["JournalTool"]>;
  };
  "JournalEntry": {
    "approval"?: string;
    "arguments"?: unknown;
    "attempt": number | null;
    "changed"?: boolean;
    "changed_file_count"?: number;
    "changed_files"?: Array<string>;
    "checkpoint"?: string | null;
    "children"?: number;
    "cost_usd"?: number;
    "count"?: number;
    "cut_off"?: boolean;
    "decided_by"?: string | null;
    "detached"?: boolean;
    "details"?: Record<string, unknown>;
    "discarded"?: number;
    "dropped_by"?: string;
    "dropped_parameters"?: Array<string>;
    "duration_seconds": number | null;
    "ended_at": string | null;
    "error": string | null;
    "finish_reason"?: string;
    "forced"?: boolean;
    "from_version"?: string | null;
    "id": string;
    "kind": "attempt" | "checkpoint" | "approval" | "log" | "resume" | "gap" | "wait" | "child" | "message" | "model_call" | "tool_call" | "stream" | "move";
    "level"?: string | null;
    "message"?: string;
    "moved_by"?: string;
    "name": string | null;
    "node"?: string | null;
    "parameters"?: Record<string, unknown>;
    "prompt"?: Array<string>;
    "provider"?: string | null;
    "provider_attempts"?: Array<{
      "cost_usd"?: number;
      "elapsed_ms": number;
      "error"?: string;
      "outcome": string;
      "provider": string;
      "tokens"?: {
        "input": number;
        "output": number;
      };
    }>;
    "reason"?: string | null;
    "replayed"?: boolean;
    "response"?: Schemas["JournalMessage"];
    "result"?: unknown;
    "resumed_by"?: string;
    "sent_by"?: string;
    "settled"?: "happened" | "run_again";
    "started_at": string;
    "status": string | null;
    "step": string | null;
    "subject"?: string | null;
    "task_id"?: string;
    "tokens"?: {
      "input": number;
      "output": number;
    };
    "tools"?: Array<string>;
    "topics"?: Array<string>;
    "traceback"?: string;
    "until"?: string | null;
    "value"?: unknown;
    "value_bytes"?: number;
    "value_preview"?: string;
    "version"?: string | null;
    "worker"?: string | null;
  };
  "JournalMessage": {
    "attachments"?: Array<string>;
    "files"?: Array<Schemas["File"]>;
    "reasoning"?: string;
    "role": string;
    "text": string;
    "tool_call_id"?: string;
    "tool_calls"?: Array<{
      "arguments": string;
      "id": string;
      "name": string;
    }>;
  };
  "JournalTool": {
    "description": string;
    "name": string;
    "parameters": unknown;
  };
  "KeySet": {
    "keys": Array<Record<string, unknown>>;
  };
  "Keyring": {
    "keys": Array<{
      "key_id": string;
      "seals": Schemas["SealedCounts"];
      "status": "active" | "in_use" | "missing" | "unused" | "unknown";
    }>;
    "nodes": Array<{
      "key_ids": Array<string> | null;
      "name": string;
    }>;
    "unchecked": Array<string>;
    "unsealed": Schemas["SealedCounts"];
  };
  "LeadershipTransfer": {
    "member_id"?: number;
  };
  "LearnedModels": {
    "calibration": Array<{
      "observed": number;
      "predicted": number;
      "samples": number;
    }>;
    "drifts": number;
    "duration_p90_coverage": number | null;
    "examples": number;
    "health": "healthy" | "worse_than_base_rate" | "damaged";
    "model_version": string;
    "models": Array<{
      "baseline": string;
      "baseline_error": number | null;
      "error": number | null;
      "metric": string;
      "name": string;
      "samples": number;
    }>;
    "ratings": Array<{
      "agent_id": string;
      "feedback_samples": number;
      "quality": number | null;
      "samples": number;
      "success": number;
      "task_type": string;
    }>;
    "trained_on"?: number;
  };
  "LeasedTurn": {
    "context"?: unknown;
    "directory"?: {
      "key": string;
      "packs": Array<string>;
    };
    "files"?: Array<Schemas["File"]>;
    "history_length": number;
    "key": string;
    "message": unknown;
    "sender": string;
    "state": unknown;
    "turn": number;
    "unfinished_turns": Array<{
      "checkpoints": Array<{
        "name": string;
        "value": unknown;
      }>;
      "files"?: Array<Schemas["File"]>;
      "message": unknown;
      "omitted_checkpoints": number;
      "sender": string;
      "status": string;
      "task_id": string;
    }>;
  };
  "Login": {
    "name": string;
    "password": string;
  };
  "LoginMethods": {
    "oidc": boolean;
  };
  "Logout": {
    "everywhere"?: boolean;
  };
  "MCPRequest": {
    "id"?: string | number;
    "jsonrpc": "2.0";
    "method": string;
    "params"?: Record<string, unknown>;
  };
  "MCPResponse": {
    "error"?: Record<string, unknown>;
    "id"?: unknown;
    "jsonrpc": "2.0";
    "result"?: Record<string, unknown>;
  };
  "MCPServer": {
    "headers": Array<string>;
    "listed_at": string | null;
    "name": string;
    "protocol_version": string | null;
    "team": string | null;
    "timeout_seconds": number;
    "tools": Array<Schemas["MCPTool"]>;
    "transport": "http" | "stdio";
    "url": string | null;
  };
  "MCPServerChange": {
    "headers"?: Record<string, string>;
    "timeout_seconds"?: number;
    "url"?: string;
  };
  "MCPServerList": {
    "next_cursor": string | null;
    "servers": Array<Schemas["MCPServer"]>;
    "total": number;
  };
  "MCPTool": {
    "accepted_definition": Record<string, unknown> | null;
    "definition": Record<string, unknown>;
    "description": string;
    "digest": string;
    "name": string;
    "policy": "approval" | "allowed" | "read_only" | "disabled";
    "status": "accepted" | "new" | "changed" | "missing";
  };
  "MCPToolChange": {
    "accept"?: string;
    "policy"?: "approval" | "allowed" | "read_only" | "disabled";
  };
  "MemberChange": {
    "done"?: boolean;
    "member_ids"?: Array<number>;
    "tolerance"?: number;
    "tolerance_before"?: number;
    "voters"?: number;
    "waits_for"?: string | null;
  };
  "MessageRequest": {
    "messages": Array<{
      "content": string | Array<unknown>;
      "role": string;
    }>;
    "model"?: string | null;
    "stream"?: boolean | null;
  };
  "Model": {
    "created"?: number;
    "id"?: string;
    "object"?: string;
    "owned_by"?: string;
  };
  "ModelList": {
    "data"?: Array<Schemas["Model"]>;
    "object"?: string;
  };
  "ModelMessage": {
    "content": Array<{
      "type": string;
    }>;
    "id": string;
    "model": string;
    "stop_reason": string;
  };
  "ModelResponse": {
    "id": string;
    "model": string;
    "output": Array<{
      "type": string;
    }>;
    "status": string;
  };
  "NewAPIKey": {
    "lifetime_seconds"?: number;
    "queues"?: Array<string>;
    "scopes"?: Array<"task:read" | "task:create" | "task:execute" | "task:cancel" | "task:delete" | "task:approve" | "agent:read" | "agent:admin" | "queue:work" | "secret:use" | "secret:write" | "secret:admin" | "integration:read" | "integration:use" | "integration:admin" | "analytics:read" | "provider:use" | "provider:read" | "provider:admin" | "account:use" | "user:read" | "user:admin" | "audit:read" | "system:monitor" | "system:backup" | "cluster:read" | "cluster:admin" | "contract:read">;
    "team"?: string;
    "title": string;
  };
  "NewAgent": {
    "agent_id"?: string;
    "cancel_grace_seconds"?: number;
    "child_task_types"?: Array<string>;
    "conversation"?: boolean;
    "conversation_agents"?: Array<string>;
    "description"?: string;
    "idle_seconds"?: number;
    "max_turns"?: number;
    "model"?: string;
    "name": string;
    "overrides"?: Array<"prompt" | "model">;
    "prompt"?: string;
    "queue"?: string | null;
    "record_days"?: number;
    "replay_model_calls"?: boolean;
    "shared"?: boolean;
    "task_types"?: Array<string>;
    "team"?: string | null;
    "tools"?: Array<string>;
  };
  "NewConversationToken": {
    "agent": string;
    "budget_usd"?: number;
    "connections"?: number;
    "customer"?: string;
    "file_megabytes"?: number;
    "key": string;
    "message_bytes"?: number;
    "messages"?: number;
    "messages_per_minute"?: number;
    "queued_turns"?: number;
    "seconds"?: number;
    "steer"?: boolean;
    "team"?: string;
    "user"?: string;
  };
  "NewFeedback": {
    "comment"?: string;
    "name"?: string;
    "score": number;
  };
  "NewIntegration": {
    "config"?: Record<string, unknown> | null;
    "credentials"?: Record<string, unknown> | null;
    "enabled"?: boolean | null;
    "name": string;
    "platform": "github" | "slack" | "n8n" | "notion" | "jira" | "salesforce";
    "team"?: string | null;
  };
  "NewMCPServer": {
    "headers"?: Record<string, string>;
    "name": string;
    "team"?: string | null;
    "timeout_seconds"?: number;
    "url": string;
  };
  "NewMember": {
    "member_id": number;
    "name"?: string;
    "peer_address": string;
    "role"?: "voter" | "gateway";
  };
  "NewMessage": {
    "topic": string;
    "value": unknown;
  };
  "NewRule": {
    "action"?: Record<string, unknown> | null;
    "baseline_target"?: string | null;
    "conversation"?: Record<string, unknown> | null;
    "dedupe_key"?: string | null;
    "enabled"?: boolean | null;
    "events": Array<string>;
    "filter"?: Record<string, unknown> | null;
    "max_per_minute"?: number | null;
    "message"?: Record<string, unknown> | null;
    "name": string;
    "source": string;
    "task"?: Record<string, unknown> | null;
    "team"?: string | null;
  };
  "NewSchedule": {
    "catch_up"?: "latest" | "none" | "all" | null;
    "catch_up_window_seconds"?: number | null;
    "cron"?: string | null;
    "enabled"?: boolean | null;
    "every_seconds"?: number | null;
    "name": string;
    "overlap"?: "skip" | "buffer_one" | "cancel_other" | "allow" | null;
    "task": Record<string, unknown>;
    "team"?: string | null;
    "timezone"?: string | null;
  };
  "NewSecret": {
    "host": string;
    "name": string;
    "username"?: string;
    "users"?: Array<string>;
    "value": string;
  };
  "NewTask": {
    "agents"?: Array<string>;
    "auto_execute"?: boolean;
    "baseline_file"?: string;
    "baseline_task_id"?: string;
    "budget_usd"?: number;
    "callback_secret"?: string;
    "callback_url"?: string;
    "concurrency_key"?: string;
    "concurrency_limit"?: number;
    "customer"?: string;
    "deadline_seconds"?: number;
    "depends_on"?: Array<string>;
    "description"?: string;
    "files"?: Array<{
      "id": string;
    } | string>;
    "max_attempts"?: number;
    "on_budget"?: "fail" | "approval";
    "on_deadline"?: "fail" | "cancel";
    "parameters"?: Record<string, unknown>;
    "plan"?: {
      "steps": Array<{
        "agent": string;
        "id": string;
        "needs"?: Array<string>;
        "parameters"?: Record<string, unknown>;
        "requires_approval"?: boolean;
      }>;
    };
    "priority"?: number;
    "run_at"?: string;
    "secret"?: string;
    "selection"?: "table" | "learned";
    "strategy"?: "auto" | "parallel" | "sequential";
    "tags"?: Array<string>;
    "target"?: string | null;
    "task_type": string;
    "team"?: string | null;
    "title": string;
  };
  "NewTasks": {
    "offset"?: number;
    "tasks": Array<unknown>;
  };
  "NewTurn": {
    "budget_usd"?: number;
    "callback_secret"?: string;
    "callback_url"?: string;
    "concurrency_key"?: string;
    "concurrency_limit"?: number;
    "context"?: unknown;
    "customer"?: string;
    "deadline_seconds"?: number;
    "description"?: string;
    "files"?: Array<{
      "id": string;
    } | string>;
    "if_busy"?: "interrupt" | "queue" | "reject" | "steer";
    "max_attempts"?: number;
    "on_budget"?: "fail" | "approval";
    "on_deadline"?: "fail" | "cancel";
    "parameters"?: Record<string, unknown>;
    "priority"?: number;
    "public"?: boolean;
    "secret"?: string;
    "tags"?: Array<string>;
    "target"?: string | null;
    "title"?: string;
    "value": unknown;
  };
  "NewUser": {
    "disabled"?: boolean;
    "display_name"?: string;
    "email"?: string;
    "name": string;
    "password"?: string;
    "roles": Array<"viewer" | "user" | "analyst" | "manager" | "admin" | "cluster_admin">;
    "teams"?: Array<string>;
  };
  "Nothing": Record<string, never>;
  "Notification": {
    "agent"?: string | null;
    "created_by"?: string;
    "event": "task_completed" | "task_failed" | "approval_required";
    "message"?: string | null;
    "notification_id": string;
    "occurred_at": string;
    "read_at": string | null;
    "reason"?: string | null;
    "request"?: string | null;
    "step"?: string | null;
    "summary"?: string | null;
    "task_id": string;
    "title"?: string | null;
  };
  "NotificationList": {
    "next_cursor": string | null;
    "notifications": Array<Schemas["Notification"]>;
    "total": number;
  };
  "PasswordChange": {
    "old_password": string;
    "password": string;
  };
  "Platform": {
    "actions": Array<{
      "name": string;
      "parameters": Array<Schemas["PlatformField"]>;
      "summary": string;
    }>;
    "config": Array<Schemas["PlatformField"]>;
    "credentials": Array<Schemas["PlatformField"]>;
    "events": Array<Schemas["EventType"]>;
    "platform": string;
    "title": string;
  };
  "PlatformField": {
    "choices": Array<string>;
    "default": unknown;
    "name": string;
    "required": boolean;
    "summary": string;
    "type": string;
  };
  "PlatformList": {
    "platforms": Array<Schemas["Platform"]>;
    "task_events": Array<Schemas["EventType"]>;
  };
  "Prediction": {
    "confidence": number;
    "cost_usd": {
      "p50": number;
      "p90": number;
    };
    "duration_seconds": {
      "p50": number;
      "p90": number;
    };
    "model_version": string;
    "quality_score": number;
    "recommended_agents": Array<{
      "agent_id": string;
      "reasons": Array<string>;
      "score": number;
    }>;
    "risk_factors": Array<string>;
    "samples": number;
    "success_probability": number;
  };
  "Problem": {
    "detail"?: string;
    "error"?: {
      "code"?: string;
      "message"?: string;
      "param"?: string | null;
      "type"?: string;
    };
    "errors"?: Array<{
      "field": string;
      "message": string;
    }>;
    "instance"?: string;
    "request_id": string;
    "status": number;
    "title": string;
    "type": string;
  };
  "ProblemKind": {
    "retry_after_seconds"?: number | null;
    "status"?: number;
    "title"?: string;
    "type"?: string;
  };
  "Progress": {
    "attempt": number;
    "budget_usd": number | null;
    "concurrency_key": string | null;
    "concurrency_limit": number | null;
    "current_step": string | null;
    "depends_on": Array<string>;
    "elapsed_seconds": number | null;
    "estimated_remaining_seconds": number | null;
    "first_attempt": number;
    "node": string | null;
    "progress": number;
    "status": "pending" | "assigned" | "executing" | "waiting_approval" | "cancelling" | "completed" | "failed" | "cancelled";
    "steps": Array<Schemas["Step"]>;
    "task_id": string;
    "topics": Array<string>;
    "waiting": Schemas["Waiting"] | null;
  };
  "Provider": {
    "breaker"?: {
      "cause": string | null;
      "changed_at": string | null;
      "due_at": string | null;
      "epoch": number;
      "message": string | null;
      "probe_node": string | null;
      "requested_by": string | null;
      "state": "closed" | "open" | "half_open";
    };
    "configured": boolean;
    "cost_note"?: string;
    "cost_usd"?: number;
    "deprecated"?: boolean;
    "deprecated_after"?: string | null;
    "dialect": string;
    "enabled"?: boolean;
    "error_rate"?: number | null;
    "in_flight"?: number;
    "keys"?: Array<{
      "key": string;
      "limited_until": string | null;
      "problem": string | null;
      "state": "ok" | "limited" | "disabled";
    }>;
    "latency"?: {
      "first_content_p50_seconds": number | null;
      "first_content_p95_seconds": number | null;
      "p50_seconds": number | null;
      "p95_seconds": number | null;
    };
    "limits"?: {
      "concurrent_requests"?: number | null;
      "requests_per_minute"?: number | null;
      "tokens_per_minute"?: number | null;
    };
    "model": string;
    "models"?: Array<{
      "deprecated": boolean;
      "deprecated_after": string | null;
      "dialect": string;
      "model": string;
      "model_name": string;
      "priced": boolean;
      "prices": {
        "input_usd_per_million_tokens"?: number;
        "output_usd_per_million_tokens"?: number;
      };
      "weight": number | null;
    }>;
    "paused_models"?: Array<{
      "key": string | null;
      "limited_until": string;
      "model": string;
    }>;
    "platform"?: string | null;
    "priced"?: boolean;
    "prices"?: {
      "input_usd_per_million_tokens"?: number;
      "output_usd_per_million_tokens"?: number;
    };
    "provider_id": string;
    "requests_completed"?: number;
    "requests_failed"?: number;
    "tier": number;
    "tokens"?: {
      "input": number;
      "output": number;
    };
  };
  "ProviderCheck": {
    "advice": string | null;
    "check": "chat" | "stream" | "tools" | "schema" | "embeddings";
    "detail": string | null;
    "status": "ok" | "failed" | "unsupported";
  };
  "ProviderCheckRequest": {
    "check": "chat" | "stream" | "tools" | "schema" | "embeddings";
    "model"?: string;
  };
  "ProviderList": {
    "next_cursor": string | null;
    "providers": Array<Schemas["Provider"]>;
    "strategy": string;
    "total": number;
  };
  "Queue": {
    "agents": Array<string>;
    "canary": {
      "percent": number;
      "version": string;
    } | null;
    "current_version": string | null;
    "delayed": number;
    "max_per_minute": number;
    "name": string;
    "next_waiting_since": string | null;
    "oldest_waiting_seconds": number | null;
    "running": number;
    "unclaimable": number;
    "unclaimable_agents": Array<string>;
    "waiting": number;
    "workers": number;
  };
  "QueueChange": {
    "max_per_minute": number;
  };
  "QueueDeployment": {
    "force"?: boolean;
    "percent"?: number;
    "version": string;
  };
  "QueueList": {
    "next_cursor": string | null;
    "queues": Array<Schemas["Queue"]>;
    "total": number;
  };
  "QueueRollback": {
    "force"?: boolean;
  };
  "QueueVersion": {
    "can_stop": boolean;
    "percent": number | null;
    "queued": number;
    "running": number;
    "version": string | null;
    "waiting": number;
    "workers": number;
  };
  "QueueVersions": {
    "canary": {
      "percent": number;
      "version": string;
    } | null;
    "current": string | null;
    "previous": string | null;
    "queue": string;
    "versions": Array<Schemas["QueueVersion"]>;
  };
  "QuotaReport": {
    "largest_tasks": Array<{
      "history_bytes": number;
      "log_bytes": number;
      "task_id": string;
      "value_bytes": number;
    }> | null;
    "quotas": Array<{
      "limit": number;
      "name": string;
      "unit": "bytes" | "count";
      "used": number | null;
    }>;
  };
  "Reason": {
    "reason"?: string;
  };
  "Regression": {
    "after": {
      "count": number;
      "mean": number;
    };
    "agent_id": string;
    "before": {
      "count": number;
      "mean": number;
    };
    "cause": {
      "kind": "version" | "model" | "prompt";
      "value": string;
    } | null;
    "metric": "failures" | "cost" | "score";
    "queue": string | null;
    "rollback_to": string | null;
    "score": string | null;
    "since": string;
  };
  "Regressions": {
    "regressions": Array<Schemas["Regression"]>;
  };
  "Replacement": {
    "member_id": number;
    "name"?: string;
    "peer_address": string;
  } | {
    "incarnation": string;
  };
  "ResealRequest": {
    "cursor"?: string;
  };
  "ResealResult": {
    "failures": Array<{
      "kind": "secrets" | "integrations" | "mcp_servers" | "checkpoints" | "resume_data" | "conversations" | "files";
      "name": string;
      "reason": string;
    }>;
    "key_id": string;
    "next_cursor": string | null;
    "resealed": Schemas["SealedCounts"];
  };
  "Resolution": {
    "status": "delivered" | "failed";
  };
  "ResourceForecast": {
    "arrivals": {
      "expected": number;
      "high": number;
      "low": number;
    };
    "cost_note": string;
    "cost_usd": {
      "expected": number;
      "high": number;
      "low": number;
    };
    "history_hours": number;
    "model_version": string;
    "nodes": {
      "expected": number;
      "high": number;
      "low": number;
    };
    "pattern": "none" | "daily" | "weekly";
    "recommended_nodes": number;
    "slots": {
      "expected": number;
      "high": number;
      "low": number;
    };
    "slots_per_node": number;
    "time_horizon": number;
    "tokens": {
      "expected": number;
      "high": number;
      "low": number;
    };
  };
  "ResponseRequest": {
    "input": string | Array<unknown>;
    "model"?: string | null;
    "stream"?: boolean | null;
  };
  "Resumption": {
    "budget_usd"?: number;
    "drop_messages"?: Array<string>;
    "from"?: string;
    "settle"?: {
      "checkpoint": string;
      "outcome": "happened" | "run_again";
      "value"?: unknown;
    };
    "step"?: string;
    "version"?: string;
  };
  "Role": {
    "permissions": Array<string>;
    "reaches_all_tasks": boolean;
    "role": string;
  };
  "RoleList": {
    "next_cursor": string | null;
    "roles": Array<Schemas["Role"]>;
    "total": number;
  };
  "RollbackPlan": {
    "finished_tasks": number;
    "generation": number;
    "undone": Array<{
      "action": string;
      "actor": string;
      "resource": string;
      "time": string;
    }>;
  };
  "RollbackRequest": {
    "dry_run"?: boolean;
  };
  "Rule": {
    "action"?: Record<string, unknown>;
    "baseline_target"?: string;
    "conversation"?: Record<string, unknown>;
    "created_at": string;
    "dedupe_key"?: string;
    "enabled": boolean;
    "events": Array<string>;
    "filter"?: Record<string, unknown>;
    "last_firing": Schemas["Firing"] | null;
    "max_per_minute": number;
    "message"?: Record<string, unknown>;
    "name": string;
    "owner": string;
    "paused_reason": string | null;
    "rule_id": string;
    "source": string;
    "task"?: Record<string, unknown>;
    "team"?: string;
    "updated_at": string;
  };
  "RuleChange": {
    "action"?: Record<string, unknown> | null;
    "baseline_target"?: string | null;
    "conversation"?: Record<string, unknown> | null;
    "dedupe_key"?: string | null;
    "enabled"?: boolean | null;
    "events"?: Array<string>;
    "filter"?: Record<string, unknown> | null;
    "max_per_minute"?: number | null;
    "message"?: Record<string, unknown> | null;
    "name"?: string;
    "source"?: string;
    "task"?: Record<string, unknown> | null;
    "team"?: string | null;
  };
  "RuleList": {
    "next_cursor": string | null;
    "rules": Array<Schemas["Rule"]>;
    "total": number;
  };
  "RunFigures": {
    "cost_note": string;
    "cost_usd": number;
    "count": number;
    "duration_seconds": {
      "p50": number | null;
      "p95": number | null;
    };
    "quality_score": number | null;
    "statuses": Record<string, number>;
    "success_rate": number | null;
    "tokens": {
      "input": number;
      "output": number;
    };
  };
  "Schedule": {
    "catch_up": "latest" | "none" | "all";
    "catch_up_window_seconds": number;
    "counts": {
      "failed": number;
      "fired": number;
      "missed": number;
      "skipped": number;
    };
    "created_at": string;
    "cron"?: string;
    "enabled": boolean;
    "every_seconds"?: number;
    "name": string;
    "next_times": Array<string>;
    "overlap": "skip" | "buffer_one" | "cancel_other" | "allow";
    "owner": string;
    "paused_reason": string | null;
    "recent_runs": Array<{
      "error": string | null;
      "scheduled_for": string;
      "task_id": string | null;
    }>;
    "schedule_id": string;
    "task": Record<string, unknown>;
    "team"?: string;
    "timezone": string;
    "updated_at": string;
  };
  "ScheduleChange": {
    "catch_up"?: "latest" | "none" | "all" | null;
    "catch_up_window_seconds"?: number | null;
    "cron"?: string | null;
    "enabled"?: boolean | null;
    "every_seconds"?: number | null;
    "name"?: string;
    "overlap"?: "skip" | "buffer_one" | "cancel_other" | "allow" | null;
    "task"?: Record<string, unknown>;
    "team"?: string | null;
    "timezone"?: string | null;
  };
  "ScheduleList": {
    "next_cursor": string | null;
    "schedules": Array<Schemas["Schedule"]>;
    "total": number;
  };
  "Score": {
    "comment": string;
    "given_at": string;
    "given_by": string;
    "name": string;
    "score": number;
  };
  "ScoredTaskList": {
    "next_cursor": string | null;
    "tasks": Array<{
      "message": unknown;
      "scores": Array<Schemas["Score"]>;
      "task": Schemas["Task"];
    }>;
    "total": number;
  };
  "SealedCounts": {
    "checkpoints": number;
    "conversations": number;
    "files": number;
    "integrations": number;
    "mcp_servers": number;
    "resume_data": number;
    "secrets": number;
  };
  "Secret": {
    "host": string;
    "key_id": string;
    "name": string;
    "owner": string;
    "revoked_reason": string | null;
    "updated_at": string;
    "username": string;
    "users": Array<string>;
  };
  "SecretChange": {
    "host": string;
    "username"?: string;
    "users"?: Array<string>;
    "value": string;
  };
  "SecretList": {
    "next_cursor": string | null;
    "secrets": Array<Schemas["Secret"]>;
    "total": number;
  };
  "SentMessage": {
    "task_id": string;
    "topic": string;
  };
  "ServiceLevel": {
    "objective": number;
    "requests": number;
    "violations": number;
  };
  "ServiceLevels": {
    "availability": Schemas["ServiceLevel"];
    "latency": Schemas["ServiceLevel"];
    "latency_limit_seconds": number;
    "window_seconds": number;
  };
  "Session": {
    "access_token": string;
    "expires_in": number;
    "token_type": string;
    "user": Schemas["User"];
  };
  "StartedWork": {
    "automation": Array<{
      "kind": "schedule" | "rule";
      "name": string;
      "paused_reason": string | null;
    }>;
    "callbacks": Array<string>;
    "held_tasks": number;
    "leases": number;
    "secrets": Array<string>;
    "tasks": number;
  };
  "Status": {
    "status"?: string;
  };
  "Step": {
    "agent": string;
    "approval": {
      "asked_at": string | null;
      "budget_usd": number | null;
      "decided_at": string | null;
      "decided_by": string | null;
      "expires_at": string | null;
      "parameters": Record<string, unknown> | null;
      "reason": string | null;
      "request": string | null;
      "state": "awaited" | "approved" | "rejected";
      "subject": string | null;
    } | null;
    "attempt": number | null;
    "checkpoints": number;
    "completed_at": string | null;
    "id": string;
    "job": {
      "claims": number;
      "queue": string;
      "worker": string | null;
    } | null;
    "needs": Array<string>;
    "open_approvals": Array<{
      "asked_at": string | null;
      "budget_usd": number | null;
      "decided_at": string | null;
      "decided_by": string | null;
      "expires_at": string | null;
      "parameters": Record<string, unknown> | null;
      "reason": string | null;
      "request": string | null;
      "state": "awaited" | "approved" | "rejected";
      "subject": string | null;
    }>;
    "started_at": string | null;
    "status": string;
  };
  "StreamItem": {
    "discard"?: boolean;
    "offset": number;
    "part": number;
    "step": string;
    "value"?: unknown;
  };
  "StreamPage": {
    "cursor": string;
    "items": Array<Schemas["StreamItem"]>;
    "reset"?: "truncated" | "restarted";
    "status"?: "completed" | "failed" | "cancelled";
    "task_id": string;
    "type": "stream";
  };
  "SubmittedTasks": {
    "accepted": number;
    "failed": number;
    "tasks": Array<{
      "error": Schemas["Problem"] | null;
      "replayed": boolean;
      "task_id": string | null;
    }>;
  };
  "Task": {
    "agent_results": Record<string, {
      "artifacts"?: Array<{
        "content": string;
        "media_type": string;
        "name": string;
      }>;
      "attempts": Array<Record<string, unknown>>;
      "baseline_findings"?: number;
      "confidence": number;
      "cost_usd": number;
      "coverage"?: {
        "bytes_read": number;
        "checks_not_run": Array<string>;
        "files_read": number;
        "partial": boolean;
        "skipped": Array<{
          "count": number;
          "examples": Array<string>;
          "reason": "dependency_directory" | "binary" | "too_large" | "symbolic_link" | "special_file" | "protected" | "unreadable" | "outside_archive" | "too_deep" | "beyond_limits" | "unsupported_language";
        }>;
      };
      "data"?: unknown;
      "data_file"?: Record<string, unknown>;
      "duration_seconds": number;
      "finding_counts": Record<string, number>;
      "findings": Array<{
        "certainty": "measured" | "likely" | "possible";
        "cwe"?: string;
        "description": string;
        "doubt"?: string;
        "evidence": string;
        "fingerprint"?: string;
        "id": string;
        "location": {
          "line": number;
          "path": string;
          "pointer"?: string;
        };
        "remediation": string;
        "role"?: "product" | "test" | "example" | "documentation" | "generated" | "vendored";
        "rule": string;
        "severity": "critical" | "high" | "medium" | "low" | "info";
        "title": string;
      }>;
      "findings_list"?: Record<string, unknown>;
      "model": string;
      "model_error"?: string;
      "notes"?: Array<string>;
      "omitted_findings": number;
      "output": string;
      "provider": string;
      "quality_score": number;
      "recommendations": Array<string>;
      "safety": Record<string, unknown>;
      "success": boolean;
      "summary": string;
      "suppressed_findings"?: number;
      "tokens": Record<string, unknown>;
      "tools": Array<Record<string, unknown>>;
    }>;
    "assigned_agents": Array<string>;
    "assignee": string | null;
    "completed_at": string | null;
    "created_at": string;
    "created_by": string;
    "description": string;
    "duration_seconds": number | null;
    "error_details": {
      "message": string | null;
      "reason": string;
      "subject": string | null;
    } | null;
    "execution_metadata": {
      "attempt": number;
      "children": number;
      "children_cost_usd": number;
      "cost_usd": number;
      "customer"?: string;
      "epoch": number | null;
      "model_version": string | null;
      "node": string | null;
      "providers": Array<string>;
      "selection": Array<string>;
      "selection_policy": "table" | "learned" | null;
      "selection_propensity": number | null;
      "taken_by"?: string;
      "tokens": {
        "input": number;
        "output": number;
      };
      "version": string | null;
    };
    "files": Array<Schemas["File"]>;
    "output"?: string | null;
    "parameters": Record<string, unknown>;
    "parent_id": string | null;
    "parent_title"?: string;
    "prediction": Schemas["Prediction"] | null;
    "priority": number;
    "quality_score": number | null;
    "result": unknown;
    "revision": number;
    "started_at": string | null;
    "status": "pending" | "assigned" | "executing" | "waiting_approval" | "cancelling" | "completed" | "failed" | "cancelled";
    "strategy": "auto" | "parallel" | "sequential" | "plan";
    "success_rate": number | null;
    "summary": string | null;
    "tags": Array<string>;
    "target": string | null;
    "task_id": string;
    "task_type": string;
    "team": string | null;
    "title": string;
    "updated_at": string;
    "waiting"?: Schemas["Waiting"] | null;
  };
  "TaskExport": {
    "error_details": {
      "message": string | null;
      "reason": string;
      "subject": string | null;
    } | null;
    "format": "amas-task-export 1";
    "status": string;
    "steps": Array<{
      "approvals": Record<string, {
        "approved_by": string;
        "details": Record<string, unknown>;
        "reason": string;
        "sequence"?: number;
        "subject": string;
      }>;
      "checkpoints": Array<{
        "call": string | null;
        "directory"?: {
          "packs": Array<string>;
        };
        "discarded"?: boolean;
        "error"?: Record<string, unknown>;
        "follows_dropped_message"?: boolean;
        "name": string;
        "once"?: "started" | "unknown" | "settled";
        "pending"?: boolean;
        "sequence": number;
        "value"?: unknown;
        "value_bytes"?: number;
      }>;
      "conversation": {
        "history": Array<unknown>;
        "public": boolean;
        "start": unknown;
      } | null;
      "job": {
        "agent": string;
        "approvals": Record<string, {
          "approved_by": string;
          "details": Record<string, unknown>;
          "reason": string;
          "sequence"?: number;
          "subject": string;
        }>;
        "attempt": number;
        "budget_left_usd": number | null;
        "cancel_grace_seconds": number;
        "cancelling": boolean;
        "checkpoints": Record<string, unknown>;
        "created_by": string;
        "customer": string | null;
        "deadline": string | null;
        "deferred": boolean;
        "description": string;
        "dry_replay": boolean;
        "features": Array<string>;
        "files": Array<Schemas["File"]>;
        "has_checkpoints": boolean;
        "idempotency_key": string;
        "inputs": Record<string, unknown>;
        "lease_seconds": number;
        "model": string;
        "overrides": Array<string>;
        "parameters": Record<string, unknown>;
        "parent_id": string | null;
        "prompt": string;
        "queue": string;
        "recorded": boolean;
        "replay_model_calls": boolean;
        "step": string;
        "target": string | null;
        "task_id": string;
        "task_type": string;
        "title": string;
        "traceparent": string | null;
        "version": string | null;
      };
      "messages": Array<{
        "sent_by": string;
        "topic": string;
        "value": unknown;
      }>;
      "model_responses": Array<{
        "body": string;
        "branch": string;
        "checkpoint": string;
        "content_type": string;
        "model": string;
        "name": string;
        "provider": string;
        "sequence": number;
        "superseded": boolean;
      }>;
      "open_approval": {
        "details": Record<string, unknown>;
        "name": string;
        "sequence": number;
        "subject": string;
      } | null;
      "parts": Array<{
        "name": string;
        "note": string;
      }>;
      "rejections": Record<string, {
        "details": Record<string, unknown>;
        "reason": string;
        "rejected_by": string;
        "sequence": number;
        "subject": string;
        "timed_out": boolean;
      }>;
    }>;
    "task_id": string;
  };
  "TaskFigures": {
    "bucket": "minute" | "hour" | "day" | "week";
    "buckets": Array<{
      "cost_usd": number;
      "count": number;
      "duration_seconds": {
        "p50": number | null;
        "p95": number | null;
      };
      "quality_score": number | null;
      "start": string;
      "statuses": Record<string, number>;
      "success_rate": number | null;
      "tokens": {
        "input": number;
        "output": number;
      };
    }>;
    "from": string;
    "to": string;
    "totals": Schemas["RunFigures"];
  };
  "TaskList": {
    "next_cursor": string | null;
    "partial": boolean;
    "status_counts"?: Record<string, number>;
    "tasks": Array<Schemas["Task"]>;
    "total": number;
  };
  "TaskMove": {
    "dry_run"?: boolean;
    "force"?: boolean;
    "from_version"?: string | null;
    "queue"?: string;
    "step"?: string;
    "version": string;
  };
  "TaskMoveReport": {
    "moved": boolean;
    "steps": Array<{
      "from_version": string | null;
      "message": string | null;
      "outcome": "matches" | "diverged" | "failed" | "skipped";
      "step": string;
    }>;
    "task_id": string;
    "version": string;
  };
  "TaskScores": {
    "scores": Array<Schemas["Score"]>;
    "task_id": string;
  };
  "Team": {
    "members": Array<string>;
    "name": string;
  };
  "TeamList": {
    "next_cursor": string | null;
    "teams": Array<Schemas["Team"]>;
    "total": number;
  };
  "TextCompletion": {
    "choices"?: Array<{
      "finish_reason": string;
      "index": number;
      "text": string;
    }>;
    "created"?: number;
    "id"?: string;
    "model"?: string;
    "object"?: string;
    "usage"?: {
      "completion_tokens"?: number;
      "prompt_tokens"?: number;
      "total_tokens"?: number;
    };
  };
  "TextCompletionRequest": {
    "max_tokens"?: number | null;
    "model"?: string | null;
    "prompt": string | Array<string>;
    "stream"?: boolean | null;
  };
  "Ticket": {
    "ticket": string;
  };
  "TokenCount": {
    "input_tokens": number;
  };
  "TokenRefresh": {
    "refresh_token": string;
  };
  "Tokens": {
    "access_token": string;
    "expires_in": number;
    "refresh_token": string;
    "token_type": string;
    "user": Schemas["User"];
  };
  "Trace": {
    "resourceSpans": Array<Record<string, unknown>>;
  };
  "TrendTotals": {
    "cost_usd": number;
    "duration_seconds": {
      "p50": number | null;
      "p95": number | null;
    };
    "failures": number;
    "runs": number;
    "scores": Array<{
      "count": number;
      "mean": number;
      "name": string;
    }>;
    "tokens": number;
  };
  "Trigger": {
    "action": string;
    "dedupe_key"?: string | null;
    "parameters"?: Record<string, unknown> | null;
  };
  "Turn": {
    "context": unknown;
    "created_at": string;
    "files": Array<Schemas["File"]>;
    "message": unknown;
    "number": number;
    "retries": string | null;
    "sender": string;
    "status": string | null;
    "taken_by": string | null;
    "task_id": string;
  };
  "TurnList": {
    "turns": Array<Schemas["Turn"]>;
  };
  "TurnRetry": {
    "task_id"?: string;
  };
  "Upload": {
    "bytes": number;
    "created_at": string;
    "expires_at": string;
    "name": string;
    "sha256": string;
    "upload_id": string;
  };
  "UploadList": {
    "max_upload_bytes": number;
    "next_cursor": string | null;
    "quota_bytes": number;
    "total": number;
    "uploads": Array<Schemas["Upload"]>;
    "used_bytes": number;
  };
  "UsageCall": {
    "agent": string | null;
    "audio_input_tokens": number;
    "audio_output_tokens": number;
    "cache_write_tokens": number;
    "cached_input_tokens": number;
    "cost_usd": number;
    "ended_at": string;
    "estimated": boolean;
    "input_tokens": number;
    "key": string | null;
    "latency_ms": number;
    "model": string;
    "output_tokens": number;
    "priced": boolean;
    "provider": string;
    "provider_request_id": string | null;
    "reasoning_tokens": number;
    "service_tier": string | null;
    "status": string;
    "tags": Array<string>;
    "task_id": string | null;
    "team": string | null;
    "user": string;
    "version": string | null;
  };
  "UsageCallList": {
    "calls": Array<Schemas["UsageCall"]>;
    "complete": boolean;
    "next_cursor": string | null;
  };
  "UsageGroup": {
    "agent"?: string | null;
    "audio_input_tokens": number;
    "audio_output_tokens": number;
    "cache_write_tokens": number;
    "cached_input_tokens": number;
    "calls": number;
    "cost_usd": number;
    "day"?: string | null;
    "estimated_calls": number;
    "estimated_cost_usd": number;
    "failed_calls": number;
    "hour"?: string | null;
    "input_tokens": number;
    "key"?: string | null;
    "minute"?: string | null;
    "model"?: string | null;
    "output_tokens": number;
    "provider"?: string | null;
    "reasoning_tokens": number;
    "status"?: string | null;
    "tag"?: string | null;
    "team"?: string | null;
    "unpriced_calls": number;
    "user"?: string | null;
    "version"?: string | null;
  };
  "UsageLimits": {
    "daily_usd": number | null;
    "key": string | null;
    "models": Array<string> | null;
    "monthly_usd": number | null;
    "require_prices": boolean;
    "spent_this_month_usd": number;
    "spent_today_usd": number;
    "team": string | null;
    "tokens_per_minute": number | null;
    "user": string | null;
  };
  "UsageLimitsChange": {
    "daily_usd"?: number | null;
    "models"?: Array<string> | null;
    "monthly_usd"?: number | null;
    "require_prices"?: boolean;
    "tokens_per_minute"?: number | null;
  };
  "UsageLimitsList": {
    "limits": Array<Schemas["UsageLimits"]>;
    "next_cursor": string | null;
    "total": number;
  };
  "UsageReport": {
    "complete": boolean;
    "group_by": "user" | "key" | "team" | "model" | "provider" | "agent" | "tag" | "status" | "version" | "minute" | "hour" | "day";
    "groups": Array<Schemas["UsageGroup"]>;
    "scope": "all" | "own";
    "totals": Schemas["UsageGroup"];
  };
  "User": {
    "created_at"?: string;
    "created_by"?: string;
    "disabled": boolean;
    "display_name"?: string;
    "email"?: string | null;
    "group_teams"?: Array<string>;
    "has_password"?: boolean;
    "identity_provider"?: string | null;
    "name": string;
    "revision": number;
    "roles": Array<string>;
    "teams"?: Array<string>;
    "updated_at"?: string;
    "updated_by"?: string;
  };
  "UserChange": {
    "disabled"?: boolean;
    "display_name"?: string;
    "email"?: string;
    "password"?: string;
    "roles"?: Array<"viewer" | "user" | "analyst" | "manager" | "admin" | "cluster_admin">;
    "teams"?: Array<string>;
  };
  "UserList": {
    "next_cursor": string | null;
    "total": number;
    "users": Array<Schemas["User"]>;
  };
  "WaitStatus": {
    "ready": boolean;
    "ready_epoch_seconds": number | null;
    "seconds_left": number | null;
    "value": {
      "approved"?: boolean;
      "decided_by"?: string;
      "kind": "message" | "children" | "timeout" | "cancelled" | "approval";
      "reason"?: string;
      "sent_by"?: string;
      "task_id"?: string;
      "topic"?: string;
      "value"?: unknown;
    } | null;
  };
  "Waiting": {
    "message": string;
    "reason": "approval" | "held" | "dependencies" | "retry" | "limit" | "capacity" | "worker" | "delay" | "message" | "children";
    "task_ids": Array<string>;
    "until": string | null;
  };
  "WorkBatch": {
    "checkpoints"?: Array<unknown>;
    "completions"?: Array<unknown>;
  };
  "WorkCancellation": {
    "key_id"?: string;
  };
  "WorkCheckpoint": unknown | unknown | unknown;
  "WorkChildren": {
    "lease": string;
    "task_ids": Array<string>;
  };
  "WorkClaim": {
    "agents"?: Array<string>;
    "conversations"?: boolean;
    "features"?: Array<string>;
    "lease_seconds"?: number;
    "max"?: number;
    "only_backtests"?: boolean;
    "protocol"?: number;
    "queues": Array<string>;
    "version"?: string;
    "worker": string;
  };
  "WorkCompletion": unknown | unknown | unknown | unknown | unknown | unknown | unknown | unknown | unknown;
  "WorkConversationName": {
    "agent": string;
    "key": string;
    "lease": string;
    "shared"?: boolean;
  };
  "WorkCursor": {
    "cursor"?: string;
    "lease": string;
    "parts_from"?: number;
  };
  "WorkEmit": {
    "writes": Array<{
      "end"?: Array<string>;
      "index": number;
      "lease": string;
      "more"?: boolean;
      "note"?: string;
      "part": string;
      "values": Array<unknown>;
      "version"?: number;
    }>;
  };
  "WorkFile": {
    "file_id": string;
    "lease": string;
  };
  "WorkFlush": {
    "claim"?: unknown;
    "operations": Array<{
      "checkpoint"?: unknown;
      "complete"?: unknown;
      "emit"?: unknown;
      "send"?: unknown;
      "spawn"?: unknown;
      "wait"?: unknown;
    }>;
  };
  "WorkHeartbeat": {
    "leases": Array<{
      "lease": string;
      "message"?: string;
      "percent"?: number;
    }>;
  };
  "WorkHistory": {
    "lease": string;
    "limit"?: number;
    "start"?: number;
  };
  "WorkHistoryPage": {
    "items": Array<unknown>;
    "length": number;
    "start": number;
  };
  "WorkJoin": {
    "call"?: string;
    "children": Array<string>;
    "lease": string;
    "name": string;
    "started"?: number;
  };
  "WorkLease": {
    "lease": string;
  };
  "WorkLog": {
    "lease": string;
    "lines": Array<{
      "at": number;
      "checkpoint"?: string;
      "divergence"?: boolean;
      "dropped"?: number;
      "level"?: string;
      "logger"?: string;
      "message": string;
      "number": number;
    }>;
  };
  "WorkName": {
    "lease": string;
    "name": string;
  };
  "WorkNewMessages": {
    "call"?: string;
    "lease": string;
    "name": string;
    "started"?: number;
  };
  "WorkReassignment": {
    "accept_callbacks"?: boolean;
    "key_id"?: string;
    "to": string;
  };
  "WorkSend": {
    "call"?: string;
    "lease": string;
    "message": Record<string, unknown>;
    "name": string;
    "started"?: number;
    "to"?: {
      "agent": string;
      "key": string;
      "shared"?: boolean;
      "waits"?: boolean;
    };
  };
  "WorkSpawn": {
    "call"?: string;
    "detached"?: boolean;
    "lease": string;
    "name": string;
    "started"?: number;
    "task": Record<string, unknown>;
  };
  "WorkUpload": {
    "lease": string;
    "upload_id": string;
  };
  "WorkWait": {
    "any"?: boolean;
    "approval"?: {
      "details"?: Record<string, unknown>;
      "name": string;
      "public"?: boolean;
      "subject"?: string;
    };
    "call"?: string;
    "children"?: Array<string>;
    "lease": string;
    "name": string;
    "receive"?: boolean;
    "seconds"?: number;
    "started"?: number;
    "take"?: boolean;
    "topics"?: Array<string>;
    "until"?: string;
  };
  "Worker": {
    "name": string;
    "polling": boolean;
    "queues": Array<string>;
    "running": number;
    "steps": Array<{
      "claimed_at": string;
      "step": string;
      "task_id": string;
    }>;
    "version": string | null;
  };
  "WorkerList": {
    "next_cursor": string | null;
    "total": number;
    "workers": Array<Schemas["Worker"]>;
  };
}

export interface Operations {
  "DELETE /api/v1/agents/{agent_id}": {
    "options": {
      "path": {
        "agent_id": string | number;
      };
      "ifMatch"?: string;
    };
    "response": null;
  };
  "DELETE /api/v1/agents/{agent_id}/conversations/{key}": {
    "options": {
      "path": {
        "agent_id": string | number;
        "key": string | number;
      };
      "query"?: {
        "team"?: string;
        "user"?: string;
      };
    };
    "response": null;
  };
  "DELETE /api/v1/auth/api-keys/{key_id}": {
    "options": {
      "path": {
        "key_id": string | number;
      };
      "query"?: {
        "successor"?: string;
      };
    };
    "response": null;
  };
  "DELETE /api/v1/auth/session": {
    "options": Record<string, unknown>;
    "response": null;
  };
  "DELETE /api/v1/backtests/{backtest_id}": {
    "options": {
      "path": {
        "backtest_id": string | number;
      };
    };
    "response": null;
  };
  "DELETE /api/v1/cluster/members/{member_id}": {
    "options": {
      "path": {
        "member_id": string | number;
      };
    };
    "response": Schemas["MemberChange"];
  };
  "DELETE /api/v1/customers/{customer_id}": {
    "options": {
      "path": {
        "customer_id": string | number;
      };
      "query"?: {
        "team"?: string;
        "user"?: string;
      };
    };
    "response": Schemas["CustomerErasure"];
  };
  "DELETE /api/v1/dead-letters/{task_id}": {
    "options": {
      "path": {
        "task_id": string | number;
      };
    };
    "response": null;
  };
  "DELETE /api/v1/integrations/{integration_id}": {
    "options": {
      "path": {
        "integration_id": string | number;
      };
    };
    "response": null;
  };
  "DELETE /api/v1/mcp/servers/{server_name}": {
    "options": {
      "path": {
        "server_name": string | number;
      };
    };
    "response": null;
  };
  "DELETE /api/v1/queues/{queue}/deployment": {
    "options": {
      "path": {
        "queue": string | number;
      };
      "idempotencyKey"?: string;
    };
    "response": Schemas["QueueVersions"];
  };
  "DELETE /api/v1/rules/{rule_id}": {
    "options": {
      "path": {
        "rule_id": string | number;
      };
    };
    "response": null;
  };
  "DELETE /api/v1/schedules/{schedule_id}": {
    "options": {
      "path": {
        "schedule_id": string | number;
      };
    };
    "response": null;
  };
  "DELETE /api/v1/secrets/{secret_name}": {
    "options": {
      "path": {
        "secret_name": string | number;
      };
    };
    "response": null;
  };
  "DELETE /api/v1/tasks/{task_id}": {
    "options": {
      "path": {
        "task_id": string | number;
      };
    };
    "response": null;
  };
  "DELETE /api/v1/uploads/{upload_id}": {
    "options": {
      "path": {
        "upload_id": string | number;
      };
    };
    "response": null;
  };
  "DELETE /api/v1/users/{name}": {
    "options": {
      "path": {
        "name": string | number;
      };
      "ifMatch"?: string;
    };
    "response": null;
  };
  "DELETE /api/v1/users/{name}/api-keys/{key_id}": {
    "options": {
      "path": {
        "name": string | number;
        "key_id": string | number;
      };
      "query"?: {
        "successor"?: string;
      };
    };
    "response": null;
  };
  "DELETE /api/v1/users/{name}/uploads": {
    "options": {
      "path": {
        "name": string | number;
      };
    };
    "response": Schemas["DeletedUploads"];
  };
  "GET /api/v1/agents": {
    "options": {
      "query"?: {
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
        "consistency"?: "strong" | "session" | "stale";
      };
    };
    "response": Schemas["AgentList"];
  };
  "GET /api/v1/agents/ai-providers": {
    "options": {
      "query"?: {
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
        "consistency"?: "strong" | "session" | "stale";
      };
    };
    "response": Schemas["ProviderList"];
  };
  "GET /api/v1/agents/{agent_id}": {
    "options": {
      "path": {
        "agent_id": string | number;
      };
      "query"?: {
        "consistency"?: "strong" | "session" | "stale";
      };
    };
    "response": Schemas["Agent"];
  };
  "GET /api/v1/agents/{agent_id}/conversations/{key}": {
    "options": {
      "path": {
        "agent_id": string | number;
        "key": string | number;
      };
      "query"?: {
        "team"?: string;
        "user"?: string;
        "consistency"?: "strong" | "session" | "stale";
      };
    };
    "response": Schemas["Conversation"];
  };
  "GET /api/v1/agents/{agent_id}/conversations/{key}/history": {
    "options": {
      "path": {
        "agent_id": string | number;
        "key": string | number;
      };
      "query"?: {
        "team"?: string;
        "user"?: string;
        "start"?: number;
        "limit"?: number;
        "consistency"?: "strong" | "session" | "stale";
      };
    };
    "response": Schemas["ConversationHistory"];
  };
  "GET /api/v1/agents/{agent_id}/conversations/{key}/turns": {
    "options": {
      "path": {
        "agent_id": string | number;
        "key": string | number;
      };
      "query"?: {
        "team"?: string;
        "user"?: string;
        "limit"?: number;
        "before"?: number;
        "consistency"?: "strong" | "session" | "stale";
      };
    };
    "response": Schemas["TurnList"];
  };
  "GET /api/v1/agents/{agent_id}/trends": {
    "options": {
      "path": {
        "agent_id": string | number;
      };
      "query"?: {
        "from"?: string;
        "to"?: string;
        "bucket"?: "minute" | "hour" | "day";
        "split"?: "version" | "model" | "prompt";
      };
    };
    "response": Schemas["AgentTrends"];
  };
  "GET /api/v1/analytics/agents": {
    "options": {
      "query"?: {
        "from"?: string;
        "to"?: string;
        "task_type"?: string;
        "agent"?: string;
        "bucket"?: "minute" | "hour" | "day" | "week";
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
      };
    };
    "response": Schemas["AgentFiguresList"];
  };
  "GET /api/v1/analytics/graph": {
    "options": Record<string, unknown>;
    "response": Schemas["GraphQueries"];
  };
  "GET /api/v1/analytics/graph/{query}": {
    "options": {
      "path": {
        "query": string | number;
      };
      "query"?: {
        "task_id"?: string;
        "other_task_id"?: string;
        "task_type"?: string;
        "provider"?: string;
        "direction"?: "both" | "upstream" | "downstream";
        "via"?: "dependencies" | "all";
        "depth"?: number;
        "limit"?: number;
        "from"?: string;
        "to"?: string;
        "max_tasks"?: number;
      };
    };
    "response": Schemas["GraphResult"];
  };
  "GET /api/v1/analytics/regressions": {
    "options": {
      "query"?: {
        "agent"?: string;
      };
    };
    "response": Schemas["Regressions"];
  };
  "GET /api/v1/analytics/tasks": {
    "options": {
      "query"?: {
        "from"?: string;
        "to"?: string;
        "task_type"?: string;
        "agent"?: string;
        "bucket"?: "minute" | "hour" | "day" | "week";
      };
    };
    "response": Schemas["TaskFigures"];
  };
  "GET /api/v1/audit": {
    "options": {
      "query"?: {
        "actor"?: string;
        "action"?: string;
        "resource"?: string;
        "result"?: "done" | "refused" | "failed";
        "occurred_after"?: string;
        "occurred_before"?: string;
        "limit"?: number;
        "cursor"?: string;
      };
    };
    "response": Schemas["AuditList"];
  };
  "GET /api/v1/audit/verify": {
    "options": {
      "query"?: {
        "after"?: number;
      };
    };
    "response": Schemas["AuditVerdict"];
  };
  "GET /api/v1/auth/api-keys": {
    "options": {
      "query"?: {
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
        "consistency"?: "strong" | "session" | "stale";
      };
    };
    "response": Schemas["APIKeyList"];
  };
  "GET /api/v1/auth/api-keys/{key_id}/work": {
    "options": {
      "path": {
        "key_id": string | number;
      };
    };
    "response": Schemas["StartedWork"];
  };
  "GET /api/v1/auth/me": {
    "options": {
      "query"?: {
        "consistency"?: "strong" | "session" | "stale";
      };
    };
    "response": Schemas["Account"];
  };
  "GET /api/v1/auth/methods": {
    "options": Record<string, unknown>;
    "response": Schemas["LoginMethods"];
  };
  "GET /api/v1/automation": {
    "options": Record<string, unknown>;
    "response": Schemas["AutomationStatus"];
  };
  "GET /api/v1/backtests": {
    "options": {
      "query"?: {
        "agent"?: string;
      };
    };
    "response": Schemas["BacktestList"];
  };
  "GET /api/v1/backtests/{backtest_id}": {
    "options": {
      "path": {
        "backtest_id": string | number;
      };
    };
    "response": Schemas["Backtest"];
  };
  "GET /api/v1/backtests/{backtest_id}/runs/{number}": {
    "options": {
      "path": {
        "backtest_id": string | number;
        "number": string | number;
      };
    };
    "response": Schemas["BacktestComparison"];
  };
  "GET /api/v1/callback-keys": {
    "options": Record<string, unknown>;
    "response": Schemas["CallbackKeys"];
  };
  "GET /api/v1/chat/ag-ui/messages": {
    "options": {
      "query"?: {
        "turns"?: number;
        "before"?: string;
      };
    };
    "response": Schemas["ChatMessages"];
  };
  "GET /api/v1/chat/ai-sdk/messages": {
    "options": {
      "query"?: {
        "turns"?: number;
        "before"?: string;
      };
    };
    "response": Schemas["ChatMessages"];
  };
  "GET /api/v1/chat/ai-sdk/{chat_id}/stream": {
    "options": {
      "path": {
        "chat_id": string | number;
      };
    };
    "response": null;
  };
  "GET /api/v1/chat/files/{file_id}": {
    "options": {
      "path": {
        "file_id": string | number;
      };
      "query"?: {
        "token"?: string;
        "signature"?: string;
      };
    };
    "response": null;
  };
  "GET /api/v1/cluster": {
    "options": Record<string, unknown>;
    "response": Schemas["Cluster"];
  };
  "GET /api/v1/cluster/settings": {
    "options": {
      "query"?: {
        "consistency"?: "strong" | "session" | "stale";
      };
    };
    "response": Schemas["ClusterSettings"];
  };
  "GET /api/v1/conversations": {
    "options": {
      "query"?: {
        "agent"?: string;
        "key"?: string;
        "customer"?: string;
        "status"?: "failed" | "waiting_approval";
        "team"?: string;
        "user"?: string;
        "limit"?: number;
        "cursor"?: string;
        "consistency"?: "strong" | "session" | "stale";
      };
    };
    "response": Schemas["ConversationList"];
  };
  "GET /api/v1/customers/{customer_id}": {
    "options": {
      "path": {
        "customer_id": string | number;
      };
      "query"?: {
        "team"?: string;
        "user"?: string;
      };
    };
    "response": Schemas["CustomerErasure"];
  };
  "GET /api/v1/dead-letters": {
    "options": {
      "query"?: {
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
        "consistency"?: "strong" | "session" | "stale";
      };
    };
    "response": Schemas["DeadLetterList"];
  };
  "GET /api/v1/deliveries": {
    "options": {
      "query"?: {
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
        "status"?: "pending" | "sending" | "delivered" | "failed" | "uncertain";
        "integration"?: string;
        "task_id"?: string;
      };
    };
    "response": Schemas["DeliveryList"];
  };
  "GET /api/v1/deliveries/{delivery_id}": {
    "options": {
      "path": {
        "delivery_id": string | number;
      };
    };
    "response": Schemas["Delivery"];
  };
  "GET /api/v1/error-groups": {
    "options": {
      "query"?: {
        "task_type"?: string;
        "created_by"?: string;
        "team"?: string;
        "customer"?: string;
        "agent"?: string;
        "queue"?: string;
        "version"?: string;
        "priority"?: number;
        "created_after"?: string;
        "created_before"?: string;
        "q"?: string;
        "tag"?: string;
        "id_prefix"?: string;
        "parent_id"?: string;
        "children"?: boolean;
        "error"?: string;
        "error_group"?: string;
        "failed_after"?: string;
        "failed_before"?: string;
        "limit"?: number;
        "consistency"?: "strong" | "session" | "stale";
      };
    };
    "response": Schemas["ErrorGroupList"];
  };
  "GET /api/v1/files/{file_id}": {
    "options": {
      "path": {
        "file_id": string | number;
      };
      "query"?: {
        "task_id"?: string;
      };
    };
    "response": null;
  };
  "GET /api/v1/health": {
    "options": Record<string, unknown>;
    "response": Schemas["Health"];
  };
  "GET /api/v1/held-work": {
    "options": {
      "query"?: {
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
      };
    };
    "response": Schemas["HeldWorkList"];
  };
  "GET /api/v1/integrations": {
    "options": {
      "query"?: {
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
      };
    };
    "response": Schemas["IntegrationList"];
  };
  "GET /api/v1/integrations/{integration_id}": {
    "options": {
      "path": {
        "integration_id": string | number;
      };
    };
    "response": Schemas["Integration"];
  };
  "GET /api/v1/integrations/{integration_id}/deliveries": {
    "options": {
      "path": {
        "integration_id": string | number;
      };
      "query"?: {
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
        "status"?: "pending" | "sending" | "delivered" | "failed" | "uncertain";
      };
    };
    "response": Schemas["DeliveryList"];
  };
  "GET /api/v1/integrations/{integration_id}/events": {
    "options": {
      "path": {
        "integration_id": string | number;
      };
      "query"?: {
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
      };
    };
    "response": Schemas["InboundEventList"];
  };
  "GET /api/v1/keyring": {
    "options": Record<string, unknown>;
    "response": Schemas["Keyring"];
  };
  "GET /api/v1/mcp/servers": {
    "options": {
      "query"?: {
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
      };
    };
    "response": Schemas["MCPServerList"];
  };
  "GET /api/v1/mcp/servers/{server_name}": {
    "options": {
      "path": {
        "server_name": string | number;
      };
    };
    "response": Schemas["MCPServer"];
  };
  "GET /api/v1/models": {
    "options": Record<string, unknown>;
    "response": Schemas["LearnedModels"];
  };
  "GET /api/v1/notifications": {
    "options": {
      "query"?: {
        "unread"?: boolean;
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
      };
    };
    "response": Schemas["NotificationList"];
  };
  "GET /api/v1/platforms": {
    "options": Record<string, unknown>;
    "response": Schemas["PlatformList"];
  };
  "GET /api/v1/predict/resources": {
    "options": {
      "query"?: {
        "time_horizon"?: number;
      };
    };
    "response": Schemas["ResourceForecast"];
  };
  "GET /api/v1/queues": {
    "options": {
      "query"?: {
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
      };
    };
    "response": Schemas["QueueList"];
  };
  "GET /api/v1/queues/{queue}/versions": {
    "options": {
      "path": {
        "queue": string | number;
      };
    };
    "response": Schemas["QueueVersions"];
  };
  "GET /api/v1/quotas": {
    "options": Record<string, unknown>;
    "response": Schemas["QuotaReport"];
  };
  "GET /api/v1/ready": {
    "options": Record<string, unknown>;
    "response": Schemas["Status"];
  };
  "GET /api/v1/roles": {
    "options": Record<string, unknown>;
    "response": Schemas["RoleList"];
  };
  "GET /api/v1/rules": {
    "options": {
      "query"?: {
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
      };
    };
    "response": Schemas["RuleList"];
  };
  "GET /api/v1/rules/{rule_id}": {
    "options": {
      "path": {
        "rule_id": string | number;
      };
    };
    "response": Schemas["Rule"];
  };
  "GET /api/v1/schedules": {
    "options": {
      "query"?: {
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
      };
    };
    "response": Schemas["ScheduleList"];
  };
  "GET /api/v1/schedules/{schedule_id}": {
    "options": {
      "path": {
        "schedule_id": string | number;
      };
    };
    "response": Schemas["Schedule"];
  };
  "GET /api/v1/scores": {
    "options": {
      "query"?: {
        "status"?: "pending" | "assigned" | "executing" | "waiting_approval" | "cancelling" | "completed" | "failed" | "cancelled";
        "task_type"?: string;
        "created_by"?: string;
        "team"?: string;
        "customer"?: string;
        "agent"?: string;
        "queue"?: string;
        "version"?: string;
        "priority"?: number;
        "created_after"?: string;
        "created_before"?: string;
        "q"?: string;
        "tag"?: string;
        "id_prefix"?: string;
        "parent_id"?: string;
        "children"?: boolean;
        "error"?: string;
        "error_group"?: string;
        "failed_after"?: string;
        "failed_before"?: string;
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
      };
    };
    "response": Schemas["ScoredTaskList"];
  };
  "GET /api/v1/secrets": {
    "options": {
      "query"?: {
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
      };
    };
    "response": Schemas["SecretList"];
  };
  "GET /api/v1/secrets/{secret_name}": {
    "options": {
      "path": {
        "secret_name": string | number;
      };
    };
    "response": Schemas["Secret"];
  };
  "GET /api/v1/system/backup": {
    "options": Record<string, unknown>;
    "response": null;
  };
  "GET /api/v1/system/metrics": {
    "options": Record<string, unknown>;
    "response": null;
  };
  "GET /api/v1/system/service-levels": {
    "options": Record<string, unknown>;
    "response": Schemas["ServiceLevels"];
  };
  "GET /api/v1/system/traces/{trace_id}": {
    "options": {
      "path": {
        "trace_id": string | number;
      };
    };
    "response": Schemas["Trace"];
  };
  "GET /api/v1/tasks": {
    "options": {
      "query"?: {
        "status"?: "pending" | "assigned" | "executing" | "waiting_approval" | "cancelling" | "completed" | "failed" | "cancelled";
        "task_type"?: string;
        "created_by"?: string;
        "team"?: string;
        "customer"?: string;
        "agent"?: string;
        "queue"?: string;
        "version"?: string;
        "priority"?: number;
        "created_after"?: string;
        "created_before"?: string;
        "q"?: string;
        "tag"?: string;
        "id_prefix"?: string;
        "parent_id"?: string;
        "children"?: boolean;
        "error"?: string;
        "error_group"?: string;
        "failed_after"?: string;
        "failed_before"?: string;
        "sort"?: "-created_at" | "-failed_at";
        "detail"?: "full" | "summary";
        "counts"?: boolean;
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
        "consistency"?: "strong" | "session" | "stale";
      };
    };
    "response": Schemas["TaskList"];
  };
  "GET /api/v1/tasks/{task_id}": {
    "options": {
      "path": {
        "task_id": string | number;
      };
      "query"?: {
        "consistency"?: "strong" | "session" | "stale";
      };
    };
    "response": Schemas["Task"];
  };
  "GET /api/v1/tasks/{task_id}/callbacks": {
    "options": {
      "path": {
        "task_id": string | number;
      };
      "query"?: {
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
      };
    };
    "response": Schemas["DeliveryList"];
  };
  "GET /api/v1/tasks/{task_id}/children": {
    "options": {
      "path": {
        "task_id": string | number;
      };
      "query"?: {
        "limit"?: number;
        "cursor"?: string;
      };
    };
    "response": Schemas["ChildList"];
  };
  "GET /api/v1/tasks/{task_id}/conversation": {
    "options": {
      "path": {
        "task_id": string | number;
      };
    };
    "response": Schemas["ConversationSummary"];
  };
  "GET /api/v1/tasks/{task_id}/data": {
    "options": {
      "path": {
        "task_id": string | number;
      };
      "query"?: {
        "step"?: string;
        "consistency"?: "strong" | "session" | "stale";
      };
    };
    "response": Schemas["AnyValue"];
  };
  "GET /api/v1/tasks/{task_id}/directory": {
    "options": {
      "path": {
        "task_id": string | number;
      };
      "query"?: {
        "at"?: string;
        "step"?: string;
      };
    };
    "response": Schemas["Directory"];
  };
  "GET /api/v1/tasks/{task_id}/directory/{file_id}": {
    "options": {
      "path": {
        "task_id": string | number;
        "file_id": string | number;
      };
      "query"?: {
        "step"?: string;
      };
    };
    "response": null;
  };
  "GET /api/v1/tasks/{task_id}/events": {
    "options": {
      "path": {
        "task_id": string | number;
      };
      "query"?: {
        "after"?: string;
        "cursor"?: string;
        "limit"?: number;
        "consistency"?: "strong" | "session" | "stale";
      };
    };
    "response": Schemas["EventList"];
  };
  "GET /api/v1/tasks/{task_id}/executions": {
    "options": {
      "path": {
        "task_id": string | number;
      };
      "query"?: {
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
        "consistency"?: "strong" | "session" | "stale";
      };
    };
    "response": Schemas["ExecutionList"];
  };
  "GET /api/v1/tasks/{task_id}/export": {
    "options": {
      "path": {
        "task_id": string | number;
      };
    };
    "response": Schemas["TaskExport"];
  };
  "GET /api/v1/tasks/{task_id}/feedback": {
    "options": {
      "path": {
        "task_id": string | number;
      };
    };
    "response": Schemas["Feedback"];
  };
  "GET /api/v1/tasks/{task_id}/findings": {
    "options": {
      "path": {
        "task_id": string | number;
      };
      "query"?: {
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
        "severity"?: string;
        "role"?: string;
        "rule"?: string;
        "path"?: string;
        "step"?: string;
      };
    };
    "response": Schemas["FindingList"];
  };
  "GET /api/v1/tasks/{task_id}/journal": {
    "options": {
      "path": {
        "task_id": string | number;
      };
      "query"?: {
        "limit"?: number;
        "cursor"?: string;
        "kind"?: string;
        "since"?: string;
        "consistency"?: "strong" | "session" | "stale";
      };
    };
    "response": Schemas["Journal"];
  };
  "GET /api/v1/tasks/{task_id}/progress": {
    "options": {
      "path": {
        "task_id": string | number;
      };
      "query"?: {
        "consistency"?: "strong" | "session" | "stale";
      };
    };
    "response": Schemas["Progress"];
  };
  "GET /api/v1/tasks/{task_id}/sarif": {
    "options": {
      "path": {
        "task_id": string | number;
      };
      "query"?: {
        "severity"?: string;
        "role"?: string;
        "rule"?: string;
        "path"?: string;
        "step"?: string;
        "max_results"?: number;
      };
    };
    "response": null;
  };
  "GET /api/v1/tasks/{task_id}/scores": {
    "options": {
      "path": {
        "task_id": string | number;
      };
    };
    "response": Schemas["TaskScores"];
  };
  "GET /api/v1/tasks/{task_id}/stream": {
    "options": {
      "path": {
        "task_id": string | number;
      };
      "query"?: {
        "from"?: string;
        "consistency"?: "strong" | "session" | "stale";
      };
    };
    "response": Schemas["StreamPage"];
  };
  "GET /api/v1/teams": {
    "options": {
      "query"?: {
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
      };
    };
    "response": Schemas["TeamList"];
  };
  "GET /api/v1/uploads": {
    "options": {
      "query"?: {
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
      };
    };
    "response": Schemas["UploadList"];
  };
  "GET /api/v1/uploads/{upload_id}": {
    "options": {
      "path": {
        "upload_id": string | number;
      };
    };
    "response": Schemas["Upload"];
  };
  "GET /api/v1/usage": {
    "options": {
      "query"?: {
        "group_by"?: "user" | "key" | "team" | "model" | "provider" | "agent" | "tag" | "status" | "version" | "minute" | "hour" | "day";
        "from"?: string;
        "to"?: string;
        "customer"?: string;
        "customer_user"?: string;
        "customer_team"?: string;
        "user"?: string;
        "key"?: string;
        "team"?: string;
        "model"?: string;
        "provider"?: string;
        "agent"?: string;
        "tag"?: string;
        "status"?: string;
        "version"?: string;
      };
    };
    "response": Schemas["UsageReport"];
  };
  "GET /api/v1/usage/calls": {
    "options": {
      "query"?: {
        "from"?: string;
        "to"?: string;
        "customer"?: string;
        "customer_user"?: string;
        "customer_team"?: string;
        "user"?: string;
        "key"?: string;
        "team"?: string;
        "model"?: string;
        "provider"?: string;
        "agent"?: string;
        "tag"?: string;
        "status"?: string;
        "version"?: string;
        "task_id"?: string;
        "limit"?: number;
        "cursor"?: string;
      };
    };
    "response": Schemas["UsageCallList"];
  };
  "GET /api/v1/usage/calls/export": {
    "options": {
      "query"?: {
        "from"?: string;
        "to"?: string;
        "customer"?: string;
        "customer_user"?: string;
        "customer_team"?: string;
        "user"?: string;
        "key"?: string;
        "team"?: string;
        "model"?: string;
        "provider"?: string;
        "agent"?: string;
        "tag"?: string;
        "status"?: string;
        "version"?: string;
        "task_id"?: string;
      };
    };
    "response": null;
  };
  "GET /api/v1/usage/export": {
    "options": {
      "query"?: {
        "group_by"?: "user" | "key" | "team" | "model" | "provider" | "agent" | "tag" | "status" | "version" | "minute" | "hour" | "day";
        "from"?: string;
        "to"?: string;
        "customer"?: string;
        "customer_user"?: string;
        "customer_team"?: string;
        "user"?: string;
        "key"?: string;
        "team"?: string;
        "model"?: string;
        "provider"?: string;
        "agent"?: string;
        "tag"?: string;
        "status"?: string;
        "version"?: string;
      };
    };
    "response": null;
  };
  "GET /api/v1/usage/limits": {
    "options": {
      "query"?: {
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
      };
    };
    "response": Schemas["UsageLimitsList"];
  };
  "GET /api/v1/users": {
    "options": {
      "query"?: {
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
        "consistency"?: "strong" | "session" | "stale";
      };
    };
    "response": Schemas["UserList"];
  };
  "GET /api/v1/users/{name}": {
    "options": {
      "path": {
        "name": string | number;
      };
      "query"?: {
        "consistency"?: "strong" | "session" | "stale";
      };
    };
    "response": Schemas["User"];
  };
  "GET /api/v1/users/{name}/api-keys": {
    "options": {
      "path": {
        "name": string | number;
      };
      "query"?: {
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
        "consistency"?: "strong" | "session" | "stale";
      };
    };
    "response": Schemas["APIKeyList"];
  };
  "GET /api/v1/users/{name}/work": {
    "options": {
      "path": {
        "name": string | number;
      };
      "query"?: {
        "key_id"?: string;
      };
    };
    "response": Schemas["StartedWork"];
  };
  "GET /api/v1/workers": {
    "options": {
      "query"?: {
        "limit"?: number;
        "offset"?: number;
        "cursor"?: string;
      };
    };
    "response": Schemas["WorkerList"];
  };
  "GET /api/v1/ws": {
    "options": {
      "query"?: {
        "ticket"?: string;
      };
    };
    "response": unknown;
  };
  "PATCH /api/v1/agents/{agent_id}": {
    "options": {
      "path": {
        "agent_id": string | number;
      };
      "ifMatch"?: string;
      "body": Schemas["AgentChange"];
    };
    "response": Schemas["Agent"];
  };
  "PATCH /api/v1/agents/{agent_id}/conversations/{key}": {
    "options": {
      "path": {
        "agent_id": string | number;
        "key": string | number;
      };
      "query"?: {
        "team"?: string;
        "user"?: string;
      };
      "body": Schemas["ConversationChange"];
    };
    "response": Schemas["Conversation"];
  };
  "PATCH /api/v1/auth/me": {
    "options": {
      "body": Schemas["PasswordChange"];
    };
    "response": null;
  };
  "PATCH /api/v1/cluster/settings": {
    "options": {
      "body": Schemas["ClusterSettingsChange"];
    };
    "response": Schemas["ClusterSettings"];
  };
  "PATCH /api/v1/integrations/{integration_id}": {
    "options": {
      "path": {
        "integration_id": string | number;
      };
      "body": Schemas["IntegrationChange"];
    };
    "response": Schemas["Integration"];
  };
  "PATCH /api/v1/mcp/servers/{server_name}": {
    "options": {
      "path": {
        "server_name": string | number;
      };
      "body": Schemas["MCPServerChange"];
    };
    "response": Schemas["MCPServer"];
  };
  "PATCH /api/v1/mcp/servers/{server_name}/tools/{tool_name}": {
    "options": {
      "path": {
        "server_name": string | number;
        "tool_name": string | number;
      };
      "body": Schemas["MCPToolChange"];
    };
    "response": Schemas["MCPServer"];
  };
  "PATCH /api/v1/queues/{queue}": {
    "options": {
      "path": {
        "queue": string | number;
      };
      "body": Schemas["QueueChange"];
    };
    "response": null;
  };
  "PATCH /api/v1/rules/{rule_id}": {
    "options": {
      "path": {
        "rule_id": string | number;
      };
      "body": Schemas["RuleChange"];
    };
    "response": Schemas["Rule"];
  };
  "PATCH /api/v1/schedules/{schedule_id}": {
    "options": {
      "path": {
        "schedule_id": string | number;
      };
      "body": Schemas["ScheduleChange"];
    };
    "response": Schemas["Schedule"];
  };
  "PATCH /api/v1/usage/limits/keys/{key_id}": {
    "options": {
      "path": {
        "key_id": string | number;
      };
      "body": Schemas["UsageLimitsChange"];
    };
    "response": Schemas["UsageLimits"];
  };
  "PATCH /api/v1/usage/limits/teams/{team}": {
    "options": {
      "path": {
        "team": string | number;
      };
      "body": Schemas["UsageLimitsChange"];
    };
    "response": Schemas["UsageLimits"];
  };
  "PATCH /api/v1/users/{name}": {
    "options": {
      "path": {
        "name": string | number;
      };
      "ifMatch"?: string;
      "body": Schemas["UserChange"];
    };
    "response": Schemas["User"];
  };
  "POST /api/v1/agents": {
    "options": {
      "idempotencyKey"?: string;
      "body": Schemas["NewAgent"];
    };
    "response": Schemas["Agent"];
  };
  "POST /api/v1/agents/ai-providers/{provider_id}/breaker/close": {
    "options": {
      "path": {
        "provider_id": string | number;
      };
      "idempotencyKey"?: string;
      "body"?: Schemas["Reason"];
    };
    "response": Schemas["Provider"];
  };
  "POST /api/v1/agents/ai-providers/{provider_id}/breaker/open": {
    "options": {
      "path": {
        "provider_id": string | number;
      };
      "idempotencyKey"?: string;
      "body"?: Schemas["Reason"];
    };
    "response": Schemas["Provider"];
  };
  "POST /api/v1/agents/ai-providers/{provider_id}/breaker/reset": {
    "options": {
      "path": {
        "provider_id": string | number;
      };
      "idempotencyKey"?: string;
      "body"?: Schemas["Reason"];
    };
    "response": Schemas["Provider"];
  };
  "POST /api/v1/agents/ai-providers/{provider_id}/disable": {
    "options": {
      "path": {
        "provider_id": string | number;
      };
      "idempotencyKey"?: string;
      "body"?: Schemas["Reason"];
    };
    "response": Schemas["Provider"];
  };
  "POST /api/v1/agents/ai-providers/{provider_id}/enable": {
    "options": {
      "path": {
        "provider_id": string | number;
      };
      "idempotencyKey"?: string;
      "body"?: Schemas["Reason"];
    };
    "response": Schemas["Provider"];
  };
  "POST /api/v1/agents/ai-providers/{provider_id}/test": {
    "options": {
      "path": {
        "provider_id": string | number;
      };
      "body": Schemas["ProviderCheckRequest"];
    };
    "response": Schemas["ProviderCheck"];
  };
  "POST /api/v1/agents/{agent_id}/conversations/{key}/accept-loss": {
    "options": {
      "path": {
        "agent_id": string | number;
        "key": string | number;
      };
      "query"?: {
        "team"?: string;
        "user"?: string;
      };
    };
    "response": null;
  };
  "POST /api/v1/agents/{agent_id}/conversations/{key}/apply-idle-seconds": {
    "options": {
      "path": {
        "agent_id": string | number;
        "key": string | number;
      };
      "query"?: {
        "team"?: string;
        "user"?: string;
      };
    };
    "response": null;
  };
  "POST /api/v1/agents/{agent_id}/conversations/{key}/files": {
    "options": {
      "path": {
        "agent_id": string | number;
        "key": string | number;
      };
      "query"?: {
        "name"?: string;
        "media_type"?: string;
        "team"?: string;
        "user"?: string;
        "customer"?: string;
      };
      "file": Blob;
      "onProgress"?: (share: number) => void;
    };
    "response": Schemas["File"];
  };
  "POST /api/v1/agents/{agent_id}/conversations/{key}/messages": {
    "options": {
      "path": {
        "agent_id": string | number;
        "key": string | number;
      };
      "query"?: {
        "team"?: string;
        "user"?: string;
      };
      "idempotencyKey"?: string;
      "body": Schemas["NewTurn"];
    };
    "response": Schemas["Task"];
  };
  "POST /api/v1/agents/{agent_id}/conversations/{key}/retry": {
    "options": {
      "path": {
        "agent_id": string | number;
        "key": string | number;
      };
      "query"?: {
        "team"?: string;
        "user"?: string;
      };
      "idempotencyKey"?: string;
      "body"?: Schemas["TurnRetry"];
    };
    "response": Schemas["Task"];
  };
  "POST /api/v1/auth/api-keys": {
    "options": {
      "idempotencyKey"?: string;
      "body": Schemas["NewAPIKey"];
    };
    "response": Schemas["CreatedAPIKey"];
  };
  "POST /api/v1/auth/conversation-tokens": {
    "options": {
      "body": Schemas["NewConversationToken"];
    };
    "response": Schemas["ConversationToken"];
  };
  "POST /api/v1/auth/conversation-tokens/revoke": {
    "options": {
      "body": Schemas["ConversationName"];
    };
    "response": null;
  };
  "POST /api/v1/auth/login": {
    "options": {
      "body": Schemas["Login"];
    };
    "response": Schemas["Tokens"];
  };
  "POST /api/v1/auth/logout": {
    "options": {
      "body"?: Schemas["Logout"];
    };
    "response": null;
  };
  "POST /api/v1/auth/refresh": {
    "options": {
      "body": Schemas["TokenRefresh"];
    };
    "response": Schemas["Tokens"];
  };
  "POST /api/v1/auth/session": {
    "options": {
      "body": Schemas["Login"];
    };
    "response": Schemas["Session"];
  };
  "POST /api/v1/auth/session/refresh": {
    "options": {
      "body"?: Schemas["Nothing"];
    };
    "response": Schemas["Session"] | null;
  };
  "POST /api/v1/auth/ws-ticket": {
    "options": {
      "body"?: Schemas["Nothing"];
    };
    "response": Schemas["Ticket"];
  };
  "POST /api/v1/automation/pause": {
    "options": {
      "body"?: Schemas["Nothing"];
    };
    "response": Schemas["AutomationStatus"];
  };
  "POST /api/v1/automation/resume": {
    "options": {
      "body"?: Schemas["Nothing"];
    };
    "response": Schemas["AutomationStatus"];
  };
  "POST /api/v1/backtests": {
    "options": {
      "idempotencyKey"?: string;
      "body": Schemas["BacktestRequest"];
    };
    "response": Schemas["Backtest"];
  };
  "POST /api/v1/backtests/{backtest_id}/cancel": {
    "options": {
      "path": {
        "backtest_id": string | number;
      };
    };
    "response": Schemas["Backtest"];
  };
  "POST /api/v1/chat/ag-ui": {
    "options": {
      "body": Schemas["AGUIRequest"];
    };
    "response": null;
  };
  "POST /api/v1/chat/ai-sdk": {
    "options": {
      "body": Schemas["AISDKRequest"];
    };
    "response": null;
  };
  "POST /api/v1/chat/feedback": {
    "options": {
      "body": Schemas["ChatFeedback"];
    };
    "response": null;
  };
  "POST /api/v1/chat/stop": {
    "options": Record<string, unknown>;
    "response": null;
  };
  "POST /api/v1/cluster/accept-rollback": {
    "options": {
      "body"?: Schemas["RollbackRequest"];
    };
    "response": Schemas["RollbackPlan"];
  };
  "POST /api/v1/cluster/graph/rebuild": {
    "options": {
      "body"?: Schemas["Nothing"];
    };
    "response": Schemas["Status"];
  };
  "POST /api/v1/cluster/members": {
    "options": {
      "body": Schemas["NewMember"];
    };
    "response": Schemas["MemberChange"];
  };
  "POST /api/v1/cluster/members/{member_id}/drain": {
    "options": {
      "path": {
        "member_id": string | number;
      };
      "idempotencyKey"?: string;
      "body"?: Schemas["Drain"];
    };
    "response": Schemas["MemberChange"];
  };
  "POST /api/v1/cluster/members/{member_id}/promote": {
    "options": {
      "path": {
        "member_id": string | number;
      };
      "idempotencyKey"?: string;
      "body"?: Schemas["Nothing"];
    };
    "response": Schemas["MemberChange"];
  };
  "POST /api/v1/cluster/members/{member_id}/replace": {
    "options": {
      "path": {
        "member_id": string | number;
      };
      "body": Schemas["Replacement"];
    };
    "response": Schemas["MemberChange"];
  };
  "POST /api/v1/cluster/transfer-leadership": {
    "options": {
      "body"?: Schemas["LeadershipTransfer"];
    };
    "response": Schemas["Cluster"] | Schemas["MemberChange"];
  };
  "POST /api/v1/conversations/accept-loss": {
    "options": Record<string, unknown>;
    "response": null;
  };
  "POST /api/v1/dead-letters/{task_id}/replay": {
    "options": {
      "path": {
        "task_id": string | number;
      };
      "idempotencyKey"?: string;
      "body"?: Schemas["Nothing"];
    };
    "response": Schemas["Task"];
  };
  "POST /api/v1/deliveries/{delivery_id}/redeliver": {
    "options": {
      "path": {
        "delivery_id": string | number;
      };
      "idempotencyKey"?: string;
      "body"?: Schemas["Nothing"];
    };
    "response": Schemas["Delivery"];
  };
  "POST /api/v1/deliveries/{delivery_id}/resolve": {
    "options": {
      "path": {
        "delivery_id": string | number;
      };
      "idempotencyKey"?: string;
      "body": Schemas["Resolution"];
    };
    "response": Schemas["Delivery"];
  };
  "POST /api/v1/files": {
    "options": {
      "query"?: {
        "name"?: string;
        "media_type"?: string;
        "customer"?: string;
        "team"?: string;
      };
      "file": Blob;
      "onProgress"?: (share: number) => void;
    };
    "response": Schemas["File"];
  };
  "POST /api/v1/integrations": {
    "options": {
      "idempotencyKey"?: string;
      "body": Schemas["NewIntegration"];
    };
    "response": Schemas["Integration"];
  };
  "POST /api/v1/integrations/webhooks/{platform}": {
    "options": {
      "path": {
        "platform": string | number;
      };
      "query"?: {
        "integration"?: string;
        "token"?: string;
      };
      "file": Blob;
      "onProgress"?: (share: number) => void;
    };
    "response": null;
  };
  "POST /api/v1/integrations/{integration_id}/handshake": {
    "options": {
      "path": {
        "integration_id": string | number;
      };
      "body"?: Schemas["Nothing"];
    };
    "response": Schemas["Handshake"];
  };
  "POST /api/v1/integrations/{integration_id}/test": {
    "options": {
      "path": {
        "integration_id": string | number;
      };
      "body"?: Schemas["Nothing"];
    };
    "response": Schemas["IntegrationTest"];
  };
  "POST /api/v1/integrations/{integration_id}/trigger": {
    "options": {
      "path": {
        "integration_id": string | number;
      };
      "idempotencyKey"?: string;
      "body": Schemas["Trigger"];
    };
    "response": Schemas["Delivery"];
  };
  "POST /api/v1/keyring/reseal": {
    "options": {
      "body"?: Schemas["ResealRequest"];
    };
    "response": Schemas["ResealResult"];
  };
  "POST /api/v1/mcp/servers": {
    "options": {
      "body": Schemas["NewMCPServer"];
    };
    "response": Schemas["MCPServer"];
  };
  "POST /api/v1/mcp/servers/{server_name}/refresh": {
    "options": {
      "path": {
        "server_name": string | number;
      };
      "body"?: Schemas["Nothing"];
    };
    "response": Schemas["MCPServer"];
  };
  "POST /api/v1/models/retrain": {
    "options": {
      "body"?: Schemas["Nothing"];
    };
    "response": Schemas["LearnedModels"];
  };
  "POST /api/v1/notifications/{notification_id}/read": {
    "options": {
      "path": {
        "notification_id": string | number;
      };
      "idempotencyKey"?: string;
      "body"?: Schemas["Nothing"];
    };
    "response": null;
  };
  "POST /api/v1/predict/task": {
    "options": {
      "body": Schemas["NewTask"];
    };
    "response": Schemas["Prediction"];
  };
  "POST /api/v1/queues/{queue}/rollback": {
    "options": {
      "path": {
        "queue": string | number;
      };
      "idempotencyKey"?: string;
      "body"?: Schemas["QueueRollback"];
    };
    "response": Schemas["QueueVersions"];
  };
  "POST /api/v1/rules": {
    "options": {
      "idempotencyKey"?: string;
      "body": Schemas["NewRule"];
    };
    "response": Schemas["Rule"];
  };
  "POST /api/v1/rules/{rule_id}/dry-run": {
    "options": {
      "path": {
        "rule_id": string | number;
      };
      "body"?: Schemas["DryRunRequest"];
    };
    "response": Schemas["DryRun"];
  };
  "POST /api/v1/schedules": {
    "options": {
      "idempotencyKey"?: string;
      "body": Schemas["NewSchedule"];
    };
    "response": Schemas["Schedule"];
  };
  "POST /api/v1/schedules/{schedule_id}/run": {
    "options": {
      "path": {
        "schedule_id": string | number;
      };
      "idempotencyKey"?: string;
      "body"?: Schemas["Nothing"];
    };
    "response": Schemas["Schedule"];
  };
  "POST /api/v1/secrets": {
    "options": {
      "body": Schemas["NewSecret"];
    };
    "response": Schemas["Secret"];
  };
  "POST /api/v1/tasks": {
    "options": {
      "idempotencyKey"?: string;
      "body": Schemas["NewTask"];
    };
    "response": Schemas["Task"];
  };
  "POST /api/v1/tasks/batch": {
    "options": {
      "idempotencyKey"?: string;
      "body": Schemas["NewTasks"];
    };
    "response": Schemas["SubmittedTasks"];
  };
  "POST /api/v1/tasks/{task_id}/approve": {
    "options": {
      "path": {
        "task_id": string | number;
      };
      "idempotencyKey"?: string;
      "body"?: Schemas["Decision"];
    };
    "response": Schemas["Task"];
  };
  "POST /api/v1/tasks/{task_id}/cancel": {
    "options": {
      "path": {
        "task_id": string | number;
      };
      "idempotencyKey"?: string;
      "body"?: Schemas["Cancellation"];
    };
    "response": Schemas["Task"];
  };
  "POST /api/v1/tasks/{task_id}/execute": {
    "options": {
      "path": {
        "task_id": string | number;
      };
      "idempotencyKey"?: string;
      "body"?: Schemas["Nothing"];
    };
    "response": Schemas["Task"];
  };
  "POST /api/v1/tasks/{task_id}/feedback": {
    "options": {
      "path": {
        "task_id": string | number;
      };
      "body": Schemas["NewFeedback"];
    };
    "response": Schemas["Feedback"];
  };
  "POST /api/v1/tasks/{task_id}/messages": {
    "options": {
      "path": {
        "task_id": string | number;
      };
      "idempotencyKey"?: string;
      "body": Schemas["NewMessage"];
    };
    "response": Schemas["SentMessage"];
  };
  "POST /api/v1/tasks/{task_id}/move": {
    "options": {
      "path": {
        "task_id": string | number;
      };
      "body": Schemas["TaskMove"];
    };
    "response": Schemas["TaskMoveReport"];
  };
  "POST /api/v1/tasks/{task_id}/reject": {
    "options": {
      "path": {
        "task_id": string | number;
      };
      "idempotencyKey"?: string;
      "body"?: Schemas["Decision"];
    };
    "response": Schemas["Task"];
  };
  "POST /api/v1/tasks/{task_id}/resume": {
    "options": {
      "path": {
        "task_id": string | number;
      };
      "idempotencyKey"?: string;
      "body"?: Schemas["Resumption"];
    };
    "response": Schemas["Task"];
  };
  "POST /api/v1/uploads": {
    "options": {
      "query"?: {
        "name"?: string;
        "customer"?: string;
        "team"?: string;
      };
      "file": Blob;
      "onProgress"?: (share: number) => void;
    };
    "response": Schemas["Upload"];
  };
  "POST /api/v1/users": {
    "options": {
      "idempotencyKey"?: string;
      "body": Schemas["NewUser"];
    };
    "response": Schemas["User"];
  };
  "POST /api/v1/users/{name}/work/cancel": {
    "options": {
      "path": {
        "name": string | number;
      };
      "body"?: Schemas["WorkCancellation"];
    };
    "response": Schemas["DecidedWork"];
  };
  "POST /api/v1/users/{name}/work/reassign": {
    "options": {
      "path": {
        "name": string | number;
      };
      "body": Schemas["WorkReassignment"];
    };
    "response": Schemas["DecidedWork"];
  };
  "POST /api/v1/work/batch": {
    "options": {
      "body": Schemas["WorkBatch"];
    };
    "response": Schemas["BatchedResponses"];
  };
  "POST /api/v1/work/checkpoint": {
    "options": {
      "body": Schemas["WorkCheckpoint"];
    };
    "response": Schemas["Checkpoint"];
  };
  "POST /api/v1/work/checkpoints": {
    "options": {
      "body": Schemas["WorkCursor"];
    };
    "response": Schemas["CheckpointPage"];
  };
  "POST /api/v1/work/children": {
    "options": {
      "body": Schemas["WorkChildren"];
    };
    "response": Schemas["ChildOutcomes"];
  };
  "POST /api/v1/work/claim": {
    "options": {
      "body": Schemas["WorkClaim"];
    };
    "response": Schemas["Jobs"] | null;
  };
  "POST /api/v1/work/complete": {
    "options": {
      "body": Schemas["WorkCompletion"];
    };
    "response": null;
  };
  "POST /api/v1/work/conversation": {
    "options": {
      "body": Schemas["WorkLease"];
    };
    "response": Schemas["LeasedTurn"];
  };
  "POST /api/v1/work/conversation_state": {
    "options": {
      "body": Schemas["WorkConversationName"];
    };
    "response": Schemas["ConversationState"];
  };
  "POST /api/v1/work/create_file": {
    "options": {
      "query"?: {
        "name"?: string;
        "media_type"?: string;
      };
      "file": Blob;
      "onProgress"?: (share: number) => void;
    };
    "response": Schemas["File"];
  };
  "POST /api/v1/work/emit": {
    "options": {
      "body": Schemas["WorkEmit"];
    };
    "response": Schemas["Emitted"];
  };
  "POST /api/v1/work/file": {
    "options": {
      "body": Schemas["WorkFile"];
    };
    "response": null;
  };
  "POST /api/v1/work/flush": {
    "options": {
      "body": Schemas["WorkFlush"];
    };
    "response": Schemas["Flushed"];
  };
  "POST /api/v1/work/heartbeat": {
    "options": {
      "body": Schemas["WorkHeartbeat"];
    };
    "response": Schemas["CancellingLeases"] | null;
  };
  "POST /api/v1/work/history": {
    "options": {
      "body": Schemas["WorkHistory"];
    };
    "response": Schemas["WorkHistoryPage"];
  };
  "POST /api/v1/work/job": {
    "options": {
      "body": Schemas["WorkLease"];
    };
    "response": Schemas["Job"];
  };
  "POST /api/v1/work/join": {
    "options": {
      "body": Schemas["WorkJoin"];
    };
    "response": Schemas["JoinStatus"];
  };
  "POST /api/v1/work/log": {
    "options": {
      "body": Schemas["WorkLog"];
    };
    "response": null;
  };
  "POST /api/v1/work/new_messages": {
    "options": {
      "body": Schemas["WorkNewMessages"];
    };
    "response": Schemas["Checkpoint"];
  };
  "POST /api/v1/work/send": {
    "options": {
      "body": Schemas["WorkSend"];
    };
    "response": Schemas["Checkpoint"];
  };
  "POST /api/v1/work/spawn": {
    "options": {
      "body": Schemas["WorkSpawn"];
    };
    "response": Schemas["Checkpoint"];
  };
  "POST /api/v1/work/upload": {
    "options": {
      "body": Schemas["WorkUpload"];
    };
    "response": null;
  };
  "POST /api/v1/work/value": {
    "options": {
      "body": Schemas["WorkName"];
    };
    "response": Schemas["AnyValue"];
  };
  "POST /api/v1/work/wait": {
    "options": {
      "body": Schemas["WorkWait"];
    };
    "response": Schemas["WaitStatus"];
  };
  "PUT /api/v1/queues/{queue}/deployment": {
    "options": {
      "path": {
        "queue": string | number;
      };
      "idempotencyKey"?: string;
      "body": Schemas["QueueDeployment"];
    };
    "response": Schemas["QueueVersions"];
  };
  "PUT /api/v1/secrets/{secret_name}": {
    "options": {
      "path": {
        "secret_name": string | number;
      };
      "body": Schemas["SecretChange"];
    };
    "response": Schemas["Secret"];
  };
}
