import APICore
import APISupport
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import Storage
import Telemetry

private struct ShownApproval: Sendable {
    let record: ApprovalRecord
    /// JSON. Nil if there are none, or the caller may not read them.
    let parameters: [UInt8]?
    let expiry: WallTime?
}

extension TaskRoutes {
    /// `GET /api/v1/tasks/{task_id}/progress`
    func readProgress(_ call: Call) async throws(Problem) -> Answer {
        let key = try key(call)
        let (state, isStrong) = try await tasks.state(for: call, about: key)
        let document = try await tasks.document(key, state, isStrong: isStrong)
        let steps = state.steps(of: key)
        let tick = document.status.isTerminal ? nil : progress.latest(key, attempt: document.execution.attempt)
        let percent = percent(document, state.task(key), tick)
        let elapsed = elapsedMilliseconds(document)
        let awaited = await openApprovals(of: key, in: state, call)
        let history = try await Problem.reporting { try await state.loadHistory(of: key) }
        let checkpoints = document.plan.indices.map { history.checkpoints(of: key, step: UInt32($0)) }
        let waits = checkpoints.joined().filter {
            $0.record.details.contentCode == .pending && !document.status.isTerminal
        }
        var answer = Answer.json { json in
            json.field("task_id", key.id)
            json.field("status", document.status.name)
            json.field("progress", percent)
            json.field("current_step", currentStep(steps, state.task(key), tick))
            json.name("steps")
            let record = state.task(key)?.record
            let executions = document.currentExecutions
            json.array(of: document.plan.enumerated()) { json, element in
                let ordinal = UInt32(element.offset)
                element.element.write(
                    to: &json, in: document, execution: executions.first { $0.step == ordinal },
                    lastApproval: record?.approval(ofStep: ordinal),
                    awaited: awaited.filter { $0.record.step == ordinal },
                    job: record?.job(ofStep: ordinal), checkpoints: checkpoints[element.offset],
                    isSuspended: record?.suspensions.contains { $0.step == ordinal } == true)
            }
            json.field("depends_on", strings: document.dependsOn)
            let keyed = state.task(key).map(\.spec).flatMap { $0.concurrencyKey.isEmpty ? nil : $0 }
            json.field("concurrency_key", keyed?.concurrencyKey)
            json.field("concurrency_limit", keyed?.concurrencyLimit)
            json.field("budget_usd", decimal: state.budget(of: key), digits: 6)
            json.waiting(
                state.task(key).flatMap { WaitingReason($0, in: state, now: moment(in: state), workers: workers) })
            json.field("elapsed_seconds", decimal: elapsed, digits: 3)
            json.field("estimated_remaining_seconds", decimal: remaining(document, percent, elapsed), digits: 3)
            json.field("node", document.execution.node)
            json.field("attempt", document.execution.attempt)
            json.field("topics", strings: Set(waits.flatMap(\.record.wait.topics)).sorted())
            json.field("first_attempt", document.execution.runAttempt)
        }
        answer.headers[.amasIndex] = state.revision.position
        return answer
    }

    /// The open approvals, each with the parameters of its step or the details of its request.
    private func openApprovals(of key: TaskKey, in state: ClusterState, _ call: Call) async -> [ShownApproval] {
        guard let view = state.task(key) else { return [] }
        let awaited = view.record.openApprovals
        guard !awaited.isEmpty else { return [] }
        let showsDetails = await mayReadContent(ofTaskOf: view.spec.ownership, call)
        return await state.reading { state in
            awaited.map { approval -> ShownApproval in
                let payload = state.details(of: approval, in: key) ?? view.spec.steps[Int(approval.step)].parameters
                let isShown = !approval.hasBudget && (showsDetails || approval.request.isEmpty) && !payload.isEmpty
                return ShownApproval(
                    record: approval, parameters: isShown ? try? state.content(of: payload) : nil,
                    expiry: state.dueWall(of: approval).map { WallTime(unsigned: $0) })
            }
        }
    }

    /// What it does now, or the step that waits for a person.
    private func currentStep(_ steps: [StepView], _ view: TaskView?, _ tick: ProgressBoard.Tick?) -> String? {
        if let awaited = view?.record.openApprovals.first {
            return steps.first { $0.ordinal == awaited.step }?.plan.id
        }
        return tick?.step ?? steps.first { $0.status == .running }?.plan.id
    }

    /// What every node agrees on, or the finer figure of the executor if that is further.
    private func percent(_ document: StoredTask, _ view: TaskView?, _ tick: ProgressBoard.Tick?) -> Int {
        if document.status == .completed { return 100 }
        return min(99, max(view?.progressPercent ?? 0, tick?.percent ?? 0))
    }

    private func elapsedMilliseconds(_ document: StoredTask) -> UInt64? {
        if let duration = document.durationMilliseconds, document.status.isTerminal { return duration }
        guard let start = document.startedAt else { return nil }
        let end = document.completedAt ?? clock()
        return UInt64(max(0, end.microsecondsSince1970 - start.microsecondsSince1970) / 1000)
    }

    /// Until the predicted median, or the p90 once that has passed. Beyond it, and if the prediction is only a prior, as if
    /// the rest went as fast as the part that is done.
    private func remaining(_ document: StoredTask, _ percent: Int, _ elapsed: UInt64?) -> UInt64? {
        if document.status.isTerminal { return 0 }
        guard document.status != .waitingApproval else { return nil }
        let prediction = document.execution.selected("prediction").flatMap { JSONValue.read(Array($0)) }
        let quantiles: [Double] = ["p50", "p90"].compactMap { prediction?["duration_seconds"]?[$0]?.numberValue }
        let spent = elapsed ?? 0
        let predicted: UInt64? = quantiles.map { UInt64(($0 * 1_000).rounded(.up)) }.first { $0 > spent }.map {
            $0 - spent
        }
        let extrapolated: UInt64? =
            elapsed == nil || percent < 5 ? nil : spent * UInt64(100 - percent) / UInt64(percent)
        return prediction?["confidence"]?.numberValue ?? 0 > 0 ? predicted ?? extrapolated : extrapolated ?? predicted
    }
}

extension StoredTask.PlannedStep {
    /// - Parameters:
    ///   - execution: its newest attempt in the current run.
    ///   - awaited: its open approvals.
    fileprivate func write(
        to json: inout JSONWriter, in task: StoredTask, execution: StoredExecution?, lastApproval: ApprovalRecord?,
        awaited: [ShownApproval], job: JobRecord?, checkpoints: [CheckpointView], isSuspended: Bool
    ) {
        json.object { json in
            json.field("id", id)
            json.field("agent", agent)
            json.field("needs", strings: needs.map { task.plan[Int($0)].id })
            let isWaiting = lastApproval?.code == .awaited || isSuspended && !awaited.isEmpty
            let status = job?.hasLease == false || isSuspended ? nil : execution?.status.name
            json.field("status", isWaiting ? TaskStatus.waitingApproval.name : status ?? "pending")
            json.field("checkpoints", checkpoints.count { !$0.isApproval && !$0.record.isModelResponse })
            json.name("job")
            if let job {
                json.object { json in
                    json.field("queue", job.queue)
                    json.field("worker", job.hasLease ? job.lease.worker : nil)
                    json.field("claims", job.claims)
                }
            } else {
                json.null()
            }
            json.field("attempt", execution?.attempt)
            json.field("started_at", execution?.startedAt?.rfc3339)
            json.field("completed_at", execution?.completedAt?.rfc3339)
            json.name("approval")
            if let approval = awaited.first?.record ?? lastApproval {
                json.object { approval.write(to: &$0, awaited.first) }
            } else {
                json.null()
            }
            json.name("open_approvals")
            json.array(of: awaited) { json, shown in json.object { shown.record.write(to: &$0, shown) } }
        }
    }
}

extension ApprovalRecord {
    /// - Parameter open: nil once it is decided.
    fileprivate func write(to json: inout JSONWriter, _ open: ShownApproval?) {
        let state =
            switch code {
            case .awaited: "awaited"
            case .approved: "approved"
            case .rejected: "rejected"
            case .unspecified, .UNRECOGNIZED: "unknown"
            }
        json.field("state", state)
        json.field("request", request.isEmpty ? nil : requestID)
        json.field("subject", subject.isEmpty ? nil : subject)
        json.field("budget_usd", decimal: hasBudget ? budget.microUsd : nil, digits: 6)
        json.name("parameters")
        switch open?.parameters {
        case nil: json.null()
        // The details of a request are shown exactly.
        case let details? where !request.isEmpty: json.raw(details)
        case let own?: json.parameters(own)
        }
        json.field("decided_by", decidedBy.isEmpty ? nil : decidedBy)
        json.field("reason", reason.isEmpty ? nil : reason)
        json.field("asked_at", askedWall == 0 ? nil : WallTime(unsigned: askedWall).rfc3339)
        json.field("expires_at", open?.expiry?.rfc3339)
        json.field("decided_at", decidedWall == 0 ? nil : WallTime(unsigned: decidedWall).rfc3339)
    }
}
