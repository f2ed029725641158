import Access
import HTTPTypes
import JSON
import Storage

extension Handlers {
    var analytics: [Route] {
        [
            Route(
                method: .get, path: "/api/v1/analytics/tasks", access: .needs(.readAnalytics),
                operation: "read_task_figures",
                summary: "What the tasks come to that were created in a time: in all, and by the hour, day or week.",
                query: Self.figuresParameters, responses: [.init(200, "The figures.", schema: "TaskFigures")],
                handler: readTaskFigures),
            Route(
                method: .get, path: "/api/v1/analytics/agents", access: .needs(.readAnalytics),
                operation: "read_agent_figures",
                summary: "What each agent's attempts at steps come to that ended in a time.",
                query: Self.figuresParameters + PageRequest.parameters,
                responses: [.init(200, "The figures of those that had any.", schema: "AgentFiguresList")],
                handler: readAgentFigures),
        ]
    }

    private static let figuresParameters: [QueryParameter] = [
        .init("from", "The first moment that counts; by default 30 days before the last.", Schemas.time),
        .init("to", "The first moment that does not count any more; by default now.", Schemas.time),
        .init("task_type", "Only tasks of this type.", Schemas.string),
        .init("agent", "Only this agent, or tasks that have it in their plan.", Schemas.string),
        .init("bucket", "Stretches of UTC, at most 1,000; a week begins on Monday.", Schemas.bucket),
    ]
}

extension Schemas {
    static let analytics: [(name: String, schema: JSONValue)] = [
        (
            "TaskFigures",
            object(
                ["from": time, "to": time, "bucket": bucket].merging(series) { $1 },
                required: ["from", "to", "bucket", "totals", "buckets"])
        ),
        (
            "AgentFiguresList",
            object(
                [
                    "from": time, "to": time, "bucket": bucket,
                    "agents": list(
                        of: object(
                            ["agent_id": string].merging(series) { $1 }, required: ["agent_id", "totals", "buckets"])),
                    "total": integer, "next_cursor": nullable(string),
                ], required: ["from", "to", "bucket", "agents", "total", "next_cursor"])
        ), ("RunFigures", object(figures)),
    ]

    static let bucket: JSONValue = [
        "type": "string", "enum": .array(FiguresQuery.Bucket.allCases.map { .string($0.rawValue) }), "default": "day",
    ]

    private static let series: [String: JSONValue] = [
        "totals": reference("RunFigures"),
        "buckets": [
            "type": "array", "items": object(["start": time].merging(figures) { $1 }, required: ["start"]),
            "description": "Those in which there was something, in their order.",
        ],
    ]

    private static let figures: [String: JSONValue] = [
        "count": integer, "statuses": ["type": "object", "additionalProperties": integer],
        "success_rate": [
            "type": ["number", "null"], "minimum": 0, "maximum": 1,
            "description": "Of those that are completed or failed, the share of the completed.",
        ],
        "duration_seconds": [
            "type": "object", "properties": ["p50": nullable(number), "p95": nullable(number)],
            "description": "Of the completed.",
        ],
        "quality_score": [
            "type": ["number", "null"], "minimum": 0, "maximum": 1, "description": "The mean of the completed.",
        ],
        "tokens": object(["input": integer, "output": integer]), "cost_usd": number,
    ]
}
