package import APICore
package import APISupport
import Access
import HTTPTypes
import JSON
import Storage

/// Statistics of tasks and agents.
package struct AnalyticsRoutes: RouteGroup, RequestHandler {
    package let context: APIContext
    let database: HistoryReader
    let queryCache: QueryCache

    package init(_ context: APIContext, database: HistoryReader, queryCache: QueryCache) {
        self.context = context
        self.database = database
        self.queryCache = queryCache
    }

    package var schemas: [NamedSchema] { Schemas.analytics }

    package var routes: [Route] {
        [
            Route(
                method: .get, path: "/api/v1/analytics/tasks", access: .needs(.readAnalytics),
                operation: "read_task_figures",
                summary: "Task statistics by creation time: totals, and per minute, hour, day or week.",
                query: Self.figuresParameters, responses: [.init(200, "The statistics.", schema: "TaskFigures")],
                handler: readTaskFigures),
            Route(
                method: .get, path: "/api/v1/analytics/agents", access: .needs(.readAnalytics),
                operation: "read_agent_figures",
                summary: "Statistics per agent for step attempts that finished in a time range.",
                query: Self.figuresParameters + PageRequest.parameters,
                responses: [
                    .init(200, "Statistics of the agents with attempts in the range.", schema: "AgentFiguresList")
                ],
                handler: readAgentFigures),
        ]
    }

    private static let figuresParameters: [QueryParameter] = [
        .init("from", "Start of the time range, inclusive. Default: 30 days before the end.", Schemas.time),
        .init("to", "End of the time range, exclusive. Default: the end of the current minute.", Schemas.time),
        .init("task_type", "Only tasks of this type.", Schemas.string),
        .init("agent", "Only this agent, or tasks whose plan includes it.", Schemas.string),
        .init("bucket", "Bucket size, in UTC; at most 1,000 buckets. Weeks start on Monday.", Schemas.bucket),
    ]
}

extension Schemas {
    static let analytics: [NamedSchema] = [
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
        ), ("RunFigures", record(figures.merging(["cost_note": string]) { $1 })),
    ]

    static let bucket: JSONValue = [
        "type": "string", "enum": .array(FiguresQuery.Bucket.allCases.map { .string($0.rawValue) }), "default": "day",
    ]

    private static let series: [String: JSONValue] = [
        "totals": reference("RunFigures"),
        "buckets": [
            "type": "array", "items": record(["start": time].merging(figures) { $1 }),
            "description": "Non-empty buckets in chronological order.",
        ],
    ]

    private static let figures: [String: JSONValue] = [
        "count": integer, "statuses": ["type": "object", "additionalProperties": integer],
        "success_rate": [
            "type": ["number", "null"], "minimum": 0, "maximum": 1,
            "description": "Completed runs as a fraction of completed and failed runs.",
        ],
        "duration_seconds": [
            "type": "object", "properties": ["p50": nullable(number), "p95": nullable(number)],
            "required": ["p50", "p95"],
            "description": "Duration percentiles of completed runs: exact, or within 2 % if the range has over 2,000 runs.",
        ],
        "quality_score": [
            "type": ["number", "null"], "minimum": 0, "maximum": 1, "description": "Mean score of completed runs.",
        ],
        "tokens": tokens, "cost_usd": ["type": "number", "description": .string(RunFigures.costNote)],
    ]
}
