import APICore
import ClusterState
package import JSON

extension Schemas {
    package static let tokens = TokenCounts.shape.schema
    package static let taskStatus = word(TaskStatus.allCases.map(\.name))
    package static let waiting: JSONValue = [
        "anyOf": [reference("Waiting"), ["type": "null"]],
        "description": "Why the task or one of its steps is not running. Returned in lists and with the progress.",
    ]
    package static let topic: JSONValue = text(1...Limits.version1.topicBytes)

    package static func childRecord(with fields: [String: JSONValue]) -> JSONValue {
        record(
            fields.merging([
                "task_id": string, "title": string, "task_type": string, "status": taskStatus, "cost_usd": number,
            ]) { $1 })
    }
}
