import ClusterState
import JSON
import Storage
import Telemetry

extension StoredTask {
    /// The entity tag of this version.
    var entityTag: String { "\"\(revision)\"" }

    func encoded() -> [UInt8] {
        JSONWriter.document(capacity: 1024 + (parameters?.count ?? 0) + 2 * (result?.count ?? 0)) { write(to: &$0) }
    }

    /// Our own results are not a client's: only the depth is worth a limit. Old ones may hold U+0000.
    static let ownLimits = JSONLimits(depth: 64, stringBytes: .max, values: .max, takesNUL: true)

    /// In the order in which the contract lists the fields.
    /// - Parameter more: writes further fields.
    func write(to json: inout JSONWriter, more: (inout JSONWriter) -> Void = { _ in }) {
        json.object { json in
            json.field("task_id", key.id)
            json.field("title", title)
            json.field("description", description)
            json.field("task_type", taskType)
            json.field("target", target)
            json.name("parameters")
            if let parameters { json.parameters(parameters) } else { json.object { _ in } }
            json.field("priority", priority)
            json.field("status", status.name)
            json.field("strategy", strategy)
            json.field("prediction", raw: execution.selected("prediction"))
            json.field("assigned_agents", strings: assignedAgents)
            json.field(
                "agent_results",
                object: { json in
                    for execution in currentExecutions {
                        guard let result = execution.result else { continue }
                        json.name(execution.stepID)
                        json.raw(result)
                    }
                })
            json.field("result", raw: result)
            json.field("output", raw: result.flatMap { RawJSON.member("output", of: $0) }.map { Array($0) })
            json.field("summary", summary)
            json.field("quality_score", decimal: qualityPpm.map { UInt64($0) }, digits: 6)
            json.field("success_rate", decimal: successPpm.map { UInt64($0) }, digits: 6)
            json.field("duration_seconds", decimal: durationMilliseconds, digits: 3)
            json.field("execution_metadata", object: execution.write)
            json.name("error_details")
            if let failure { failure.write(to: &json) } else { json.null() }
            json.field("created_at", createdAt.rfc3339)
            json.field("updated_at", updatedAt.rfc3339)
            json.field("started_at", startedAt?.rfc3339)
            json.field("completed_at", completedAt?.rfc3339)
            json.field("created_by", createdBy)
            json.field("team", team.isEmpty ? nil : team)
            json.field("parent_id", execution.parentID)
            json.field("revision", revision.rawValue)
            more(&json)
        }
    }
}

extension StoredTask.Execution {
    fileprivate func write(to json: inout JSONWriter) {
        json.field("node", node)
        json.field("attempt", attempt)
        json.field("epoch", epoch)
        json.field("providers", strings: providers)
        json.usage(inputTokens: inputTokens, outputTokens: outputTokens, costMicroUSD: costMicroUSD)
        json.field("model_version", raw: selected("model_version"))
        json.field("selection", raw: selected("reasons") ?? Array("[]".utf8))
        json.field("selection_policy", raw: selected("policy"))
        json.field("selection_propensity", raw: selected("propensity"))
        writeChildren(to: &json)
    }

    func writeChildren(to json: inout JSONWriter) {
        json.field("children", children)
        json.field("children_cost_usd", decimal: descendantCostMicroUSD, digits: 6)
    }

    /// A member of `Prediction.document`, as JSON.
    func selected(_ name: String) -> [UInt8]? { selection.flatMap { RawJSON.member(name, of: $0) }.map { Array($0) } }
}

extension StoredTask.Failure {
    func write(to json: inout JSONWriter) {
        json.object { json in
            json.field("reason", reason)
            json.field("message", message)
            json.field("subject", subject)
        }
    }
}

extension JSONWriter {
    /// What models have read, written and cost.
    mutating func usage(inputTokens: UInt64, outputTokens: UInt64, costMicroUSD: UInt64) {
        field(
            "tokens",
            object: { json in
                json.field("input", inputTokens)
                json.field("output", outputTokens)
            })
        field("cost_usd", decimal: costMicroUSD, digits: 6)
    }
}
