import APICore
import Access
import ClusterState
import JSON
import Orchestration
import Storage
import SwiftProtobuf
import Telemetry

/// All that a worker needs to run a step, or to continue it.
struct JobDocument {
    private let job: JobView
    private let lease: LeaseToken
    private let agent: AgentSpec?
    private let deadline: WallTime?
    /// The task's parameters, with the step's own on top.
    private var parameters: [(name: String, json: ArraySlice<UInt8>)] = []
    /// The results of the tasks and steps that it needs.
    private var inputs: [(name: String, json: [UInt8])] = []
    private var checkpoints: [(view: CheckpointView, json: [UInt8])] = []

    init(_ job: JobView, lease: LeaseToken, in state: ClusterState, _ tasks: TaskReader) async throws(Problem) {
        let (key, spec, record) = (job.task.key, job.task.spec, job.task.record)
        (self.job, self.lease) = (job, lease)
        agent = state.agent(tenant: key.tenant, id: job.plan.agent)?.record.spec
        deadline =
            record.deadlineAt == 0
            ? nil : tasks.moment(in: state).wall(at: ClusterTime(microseconds: record.deadlineAt))
        for payload in [spec.parameters, job.plan.parameters] where !payload.isEmpty {
            let text = try await state.bytes(of: payload)
            guard case .object(let members)? = try? JSONReader.read(text, limits: StoredTask.ownLimits).value else {
                continue
            }
            let names = Set(members.map(\.name))
            parameters =
                parameters.filter { !names.contains($0.name) } + members.map { ($0.name, text[$0.value.range]) }
        }
        for dependency in spec.dependsOn.compactMap({ TaskKey(tenant: key.tenant, id: $0) }) {
            do throws(Problem) {
                let task = try await tasks.document(dependency, state, isStrong: true)
                if let result = task.result { inputs.append((dependency.id, result)) }
                for step in task.currentExecutions where task.currentExecutions.count > 1 && step.status == .completed {
                    if let result = step.result { inputs.append(("\(dependency.id)/\(step.stepID)", result)) }
                }
            } catch {
                guard error.code == .notFound else { throw error }
            }
        }
        let needed = spec.ancestors(of: job.record.step)
        for step in needed.isEmpty ? [] : state.steps(of: key)
        where needed.contains(step.ordinal) && step.status == .completed {
            guard let result = step.record?.result, !result.isEmpty, !spec.dependsOn.contains(step.plan.id) else {
                continue
            }
            inputs.append((step.plan.id, try await state.bytes(of: result)))
        }
        for view in state.checkpoints(of: key, step: job.record.step)
        where !view.isApproval || !view.record.approvedBy.isEmpty {
            checkpoints.append((view, try await state.bytes(of: view.record.value)))
        }
    }

    func encoded() -> [UInt8] {
        let (spec, plan) = (job.task.spec, job.plan)
        return JSONWriter.document { json in
            json.object { json in
                json.field("lease", lease.text)
                json.field("lease_seconds", job.record.lease.timeoutMilliseconds / 1_000)
                json.field("task_id", job.task.key.id)
                json.field("step", plan.id)
                json.field("agent", plan.agent)
                json.field("queue", plan.queue)
                json.field("attempt", job.record.claims)
                json.field("idempotency_key", "\(job.task.key.id).\(job.task.record.runAttempt).\(job.record.step)")
                json.field("title", spec.title)
                json.field("description", spec.description_p)
                json.field("task_type", spec.taskType)
                json.field("target", spec.target.isEmpty ? nil : spec.target)
                json.field("created_by", spec.createdBy)
                json.field("prompt", agent?.prompt ?? "")
                json.field("model", agent?.model.isEmpty == false ? agent?.model : ModelChoice.automatic)
                json.field("deadline", deadline?.rfc3339)
                json.field("budget_left_usd", decimal: job.task.budgetLeft, digits: 6)
                json.field("traceparent", Telemetry.TraceContext(spec.trace)?.traceparent)
                json.field("parameters", members: parameters)
                json.field("inputs", members: inputs)
                json.field(
                    "checkpoints", members: checkpoints.filter { !$0.view.isApproval }.map { ($0.view.name, $0.json) })
                json.field("approvals", object: writeApprovals)
            }
        }
    }

    private func writeApprovals(_ json: inout JSONWriter) {
        for (view, details) in checkpoints where view.isApproval {
            json.name(view.name)
            json.object { json in
                json.field("subject", view.record.subject)
                json.field("details", raw: details)
                json.field("approved_by", view.record.approvedBy)
                json.field("reason", view.record.reason)
            }
        }
    }
}

extension JSONWriter {
    fileprivate mutating func field(_ name: StaticString, members: [(name: String, json: some Collection<UInt8>)]) {
        self.name(name)
        object { json in
            for member in members {
                json.name(member.name)
                json.raw(member.json)
            }
        }
    }
}
