import ClusterState
package import JSON
import Storage
import Telemetry

extension StoredTask {
    /// The entity tag of this version.
    package var entityTag: String { "\"\(revision)\"" }

    /// - Parameter isMinimal: omits `output` and the entry of `agent_results` that equals `result`.
    package func encoded(isMinimal: Bool = false) -> [UInt8] {
        var capacity: Int = 1_280 + title.utf8.count + description.utf8.count
        capacity += parameters?.count ?? 0
        capacity += execution.selection?.count ?? 0
        // The full form has the result twice, and its report a third time.
        capacity += (result?.count ?? 0) * (isMinimal ? 2 : 5) / 2
        return JSONWriter.document(capacity: capacity) { write(to: &$0, isMinimal: isMinimal) }
    }

    /// The minimal form of a task that was encoded in full.
    package static func minimal(of full: [UInt8]) -> [UInt8] {
        guard let steps = RawJSON.member("agent_results", of: full), let result = RawJSON.member("result", of: full),
            let output = RawJSON.member("output", of: full)
        else { return full }
        var bytes = full
        // `write` puts these three members next to each other.
        bytes.removeSubrange(result.endIndex..<output.endIndex)
        // Only a task with a single step has a step's result as its own.
        let entries = steps.dropFirst().dropLast()
        if entries.suffix(result.count) == result { bytes.removeSubrange(entries.indices) }
        return bytes
    }

    /// Our own results are not a client's: only the depth is worth a limit. Old ones may hold U+0000.
    package static let ownLimits = JSONLimits(depth: 64, stringBytes: .max, values: .max, takesNUL: true)

    /// In the order in which the contract lists the fields.
    /// - Parameter more: writes further fields.
    package func write(to json: inout JSONWriter, isMinimal: Bool = false, more: (inout JSONWriter) -> Void = { _ in }) {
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
            json.field("prediction", slice: execution.selected("prediction"))
            json.field("assigned_agents", strings: assignedAgents)
            json.field(
                "agent_results",
                object: { json in
                    for execution in currentExecutions {
                        guard let result = execution.result, !(isMinimal && result == self.result) else { continue }
                        json.name(execution.stepID)
                        json.raw(result)
                    }
                })
            json.field("result", raw: result)
            if !isMinimal { json.field("output", slice: result.flatMap { RawJSON.member("output", of: $0) }) }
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
            json.field("assignee", assignee.isEmpty ? nil : assignee)
            json.field("parent_id", execution.parentID)
            json.field("tags", strings: tags)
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
        json.field("version", versions.last?.version)
        json.field("providers", strings: providers)
        json.usage(inputTokens: inputTokens, outputTokens: outputTokens, costMicroUSD: costMicroUSD)
        json.field("model_version", slice: selected("model_version"))
        json.field("selection", slice: selected("reasons") ?? ArraySlice("[]".utf8))
        json.field("selection_policy", slice: selected("policy"))
        json.field("selection_propensity", slice: selected("propensity"))
        writeChildren(to: &json)
    }

    package func writeChildren(to json: inout JSONWriter) {
        json.field("children", children)
        json.field("children_cost_usd", decimal: descendantCostMicroUSD, digits: 6)
    }

    /// A member of `Prediction.document`, as JSON.
    package func selected(_ name: String) -> ArraySlice<UInt8>? { selection.flatMap { RawJSON.member(name, of: $0) } }
}

extension StoredTask.Failure {
    package func write(to json: inout JSONWriter) {
        json.object { json in
            json.field("reason", reason)
            json.field("message", message)
            json.field("subject", subject)
        }
    }
}

extension JSONWriter {
    /// What models have read, written and cost.
    package mutating func usage(inputTokens: UInt64, outputTokens: UInt64, costMicroUSD: UInt64) {
        field(
            "tokens",
            object: { json in
                json.field("input", inputTokens)
                json.field("output", outputTokens)
            })
        field("cost_usd", decimal: costMicroUSD, digits: 6)
    }
}
