import APICore
import APISupport
import JSON
import Storage

extension Schemas {
    static let journal: [NamedSchema] = [
        ("AnyValue", ["description": "Any JSON value."]),
        (
            "Journal",
            record([
                "entries": list(of: reference("JournalEntry")), "next_cursor": nullable(string),
                "messages": ["type": "object", "additionalProperties": reference("JournalMessage")],
                "tools": ["type": "object", "additionalProperties": reference("JournalTool")],
                "shows_content": boolean, "complete": boolean, "now": time,
            ])
        ),
        ("JournalEntry", journalEntry),
        ("JournalTool", record(["name": string, "description": string, "parameters": anything])),
        (
            "JournalMessage",
            record(
                ["role": string, "text": string],
                optional: [
                    "tool_call_id": string, "reasoning": string, "attachments": list(of: string), "files": files,
                    "tool_calls": list(of: record(["id": string, "name": string, "arguments": string])),
                ])
        ),
    ]

    private static let journalEntry: JSONValue = record(
        [
            "id": string, "kind": word(JournalEntry.Kind.listed.map(\.rawValue)), "step": nullable(string),
            "attempt": nullable(integer), "name": nullable(string), "status": nullable(string), "started_at": time,
            "ended_at": nullable(time), "duration_seconds": nullable(number), "error": nullable(string),
        ],
        optional: [
            "worker": nullable(string), "node": nullable(string), "traceback": string,
            "value": anything, "value_preview": string, "value_bytes": integer, "replayed": boolean,
            "changed_files": list(of: string), "changed_file_count": integer,
            "subject": nullable(string), "decided_by": nullable(string), "reason": nullable(string),
            "details": ["type": "object"],
            "provider": nullable(string), "tokens": record(["input": integer, "output": integer]), "cost_usd": number,
            "changed": boolean, "finish_reason": string, "cut_off": boolean,
            "tools": list(of: string), "parameters": ["type": "object"], "dropped_parameters": list(of: string),
            "provider_attempts": list(
                of: record(
                    ["provider": string, "outcome": string, "elapsed_ms": integer],
                    optional: [
                        "tokens": record(["input": integer, "output": integer]), "cost_usd": number, "error": string,
                    ])),
            "prompt": list(of: string), "response": reference("JournalMessage"),
            "arguments": anything, "result": anything,
            "level": nullable(string), "checkpoint": nullable(string), "message": string,
            "resumed_by": string, "discarded": integer, "count": integer, "settled": word(["happened", "run_again"]),
            "topics": list(of: string), "children": integer, "until": nullable(time), "task_id": string,
            "detached": boolean, "sent_by": string, "dropped_by": string, "approval": string,
            "version": nullable(string), "from_version": nullable(string), "forced": boolean, "moved_by": string,
        ])
}
