package import APICore
import ClusterState
package import JSON
package import Storage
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
        return JSONWriter.document(capacity: capacity) { TaskResponse(self, isMinimal: isMinimal).write(to: &$0) }
    }

    /// The minimal form of a task that was encoded in full.
    package static func minimal(of full: [UInt8]) -> [UInt8] {
        guard let steps = RawJSON.member("agent_results", of: full), let result = RawJSON.member("result", of: full),
            let output = RawJSON.member("output", of: full)
        else { return full }
        var bytes = full
        // `TaskResponse.shape` puts these three members next to each other.
        bytes.removeSubrange(result.endIndex..<output.endIndex)
        // Only a task with a single step has a step's result as its own.
        let entries = steps.dropFirst().dropLast()
        if entries.suffix(result.count) == result { bytes.removeSubrange(entries.indices) }
        return bytes
    }

    /// Our own results are not a client's: only the depth is worth a limit. Old ones may hold U+0000.
    package static let ownLimits = JSONLimits(depth: 64, stringBytes: .max, values: .max, takesNUL: true)
}

extension StoredTask.Execution {
    package func writeChildren(to json: inout JSONWriter) {
        json.field("children", children)
        json.field("children_cost_usd", decimal: descendantCostMicroUSD, digits: 6)
    }

    /// A member of `Prediction.document`, as JSON.
    package func selected(_ name: String) -> ArraySlice<UInt8>? { selection.flatMap { RawJSON.member(name, of: $0) } }
}

extension StoredTask.Failure {
    package static let shape = ResponseShape<Self>([
        .string("reason") { $0.reason },
        .nullableString("message") { $0.message },
        .nullableString("subject") { $0.subject },
    ])

    package func write(to json: inout JSONWriter) { Self.shape.write(self, to: &json) }
}

extension JSONWriter {
    /// What models have read, written and cost.
    package mutating func usage(inputTokens: UInt64, outputTokens: UInt64, costMicroUSD: UInt64) {
        name("tokens")
        TokenCounts.shape.write(TokenCounts(input: inputTokens, output: outputTokens), to: &self)
        field("cost_usd", decimal: costMicroUSD, digits: 6)
    }
}
