package import APICore
import AgentRuntime
import ClusterState
package import JSON
import Orchestration
package import Storage
import Telemetry

/// A task as the API returns it.
package struct TaskResponse {
    /// What only a list of tasks has.
    package struct ListDetails {
        let waiting: WaitingReason?
        let parentTitle: String?

        package init(waiting: WaitingReason?, parentTitle: String?) {
            self.waiting = waiting
            self.parentTitle = parentTitle
        }
    }

    let task: StoredTask
    /// Omits `output` and the entry of `agent_results` that equals `result`.
    let isMinimal: Bool
    let listed: ListDetails?

    package init(_ task: StoredTask, isMinimal: Bool = false, listed: ListDetails? = nil) {
        self.task = task
        self.isMinimal = isMinimal
        self.listed = listed
    }

    package func write(to json: inout JSONWriter) { Self.shape.write(self, to: &json) }

    package static let shape = ResponseShape<Self>([
        .string("task_id") { $0.task.key.id },
        .string("title") { $0.task.title },
        .string("description") { $0.task.description },
        .string("task_type") { $0.task.taskType },
        .nullableString("target") { $0.task.target },
        .custom("parameters", ["type": "object"]) { json, response in
            if let parameters = response.task.parameters { json.parameters(parameters) } else { json.object { _ in } }
        },
        .integer("priority") { $0.task.priority },
        .string("status") { $0.task.status.name }.documented(as: Schemas.taskStatus),
        .string("strategy") { $0.task.strategy }
            .documented(as: Schemas.word(["auto", "parallel", "sequential", "plan"])),
        .json("prediction", Schemas.nullable(Schemas.reference("Prediction"))) {
            $0.task.execution.selected("prediction")
        },
        .strings("assigned_agents") { $0.task.assignedAgents },
        // `StoredTask.minimal(of:)` relies on the order of these three fields.
        .custom("agent_results", ["type": "object", "additionalProperties": AgentResult.schema]) {
            $1.writeStepResults(to: &$0)
        },
        .json("result", Schemas.anything) { $0.task.result?[...] },
        .json("output", ["type": ["string", "null"]]) { $0.task.result.flatMap { RawJSON.member("output", of: $0) } }
            .only { !$0.isMinimal }
            .described("A copy of `result.output`. Absent only with `Prefer: return=minimal`."),
        .nullableString("summary") { $0.task.summary },
        .share("quality_score") { $0.task.qualityPpm },
        .share("success_rate") { $0.task.successPpm },
        .nullableSeconds("duration_seconds") { $0.task.durationMilliseconds },
        .object("execution_metadata", metadata) { $0.task.execution },
        .nullableObject("error_details", StoredTask.Failure.shape) { $0.task.failure },
        .time("created_at") { $0.task.createdAt },
        .time("updated_at") { $0.task.updatedAt },
        .nullableTime("started_at") { $0.task.startedAt },
        .nullableTime("completed_at") { $0.task.completedAt },
        .string("created_by") { $0.task.createdBy },
        .stringOrNull("team") { $0.task.team },
        .stringOrNull("assignee") { $0.task.assignee },
        .nullableString("parent_id") { $0.task.execution.parentID },
        .strings("tags") { $0.task.tags },
        .json("files", Schemas.files) { $0.task.files.json.written()[...] },
        .integer("revision") { $0.task.revision.rawValue },
        .nullableObject("waiting", WaitingReason.shape) { $0.listed?.waiting }
            .only { $0.listed != nil }
            .documented(as: Schemas.waiting),
        .string("parent_title") { $0.listed?.parentTitle ?? "" }
            .only { $0.listed?.parentTitle != nil }
            .described("Returned in lists, if the task has a parent that the caller can read."),
    ])

    private static let metadata = ResponseShape<StoredTask.Execution>([
        .nullableString("node") { $0.node },
        .integer("attempt") { $0.attempt },
        .nullableInteger("epoch") { $0.epoch },
        .nullableString("version") { $0.versions.last?.version }
            .documented(as: ["type": ["string", "null"]])
            .described("The worker version to which the task is pinned."),
        .strings("providers") { $0.providers },
        .object("tokens", TokenCounts.shape) { TokenCounts(input: $0.inputTokens, output: $0.outputTokens) },
        .dollars("cost_usd") { $0.costMicroUSD },
        .json("model_version", Schemas.nullable(Schemas.string)) { $0.selected("model_version") },
        .json("selection", Schemas.list(of: Schemas.string)) { $0.selected("reasons") ?? ArraySlice("[]".utf8) }
            .described("Why these agents were selected, if AMAS selected them."),
        .json("selection_policy", Schemas.nullable(Schemas.word(Selection.Policy.allCases.map(\.rawValue)))) {
            $0.selected("policy")
        },
        .json("selection_propensity", Schemas.share) { $0.selected("propensity") },
        .integer("children") { $0.children },
        .dollars("children_cost_usd") { $0.descendantCostMicroUSD }
            .described("Of all descendants. It is not part of cost_usd."),
        .string("customer") { $0.customer?.label ?? "" }.only { $0.customer != nil },
        .string("taken_by") { $0.takenBy ?? "" }.only { $0.takenBy != nil }
            .described("For a steering message: the turn that has taken it, and that has the result."),
    ])

    private func writeStepResults(to json: inout JSONWriter) {
        json.object { json in
            for execution in task.currentExecutions {
                guard let result = execution.result, !(isMinimal && result == task.result) else { continue }
                json.name(execution.stepID)
                json.raw(result)
            }
        }
    }
}

/// The tokens that models have read and written.
struct TokenCounts {
    let input: UInt64
    let output: UInt64

    static let shape = ResponseShape<Self>([.integer("input") { $0.input }, .integer("output") { $0.output }])
}
