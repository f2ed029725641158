import APICore
import JSON

extension Schemas {
    static let system: [NamedSchema] = [
        ("Health", health),
        (
            "ProblemKind",
            object(["type": string, "title": string, "status": integer, "retry_after_seconds": nullable(integer)])
        ),
        ("Trace", object(["resourceSpans": list(of: ["type": "object"])], required: ["resourceSpans"])),
    ]

    private static let health = record([
        "status": ["type": "string", "enum": ["ok", "degraded", "down"]], "node": nullable(string), "version": string,
        "time": time, "draining": boolean,
        "components": list(of: record(["name": string, "status": string, "detail": nullable(string)])),
    ])
}
