import APICore
import ClusterState
package import JSON

extension Schemas {
    package static let tokens = record(["input": integer, "output": integer])
    package static let topic: JSONValue = text(1...Limits.version1.topicBytes)

    package static func childRecord(with fields: [String: JSONValue]) -> JSONValue {
        let status = word(TaskStatus.allCases.map(\.name))
        return record(
            fields.merging([
                "task_id": string, "title": string, "task_type": string, "status": status, "cost_usd": number,
            ]) { $1 })
    }
}
