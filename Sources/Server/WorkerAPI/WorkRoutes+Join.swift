import APICore
import APISupport
import Access
import ClusterState
import JSON
import Orchestration
import SwiftProtobuf
import Workers

extension WorkRoutes {
    /// `POST /api/v1/work/join`: a wait for children whose value has their results.
    func join(_ call: Call) async throws(Problem) -> Answer {
        let body = try JSONNode.object(call.body, fields: ["lease", "name", "call", "started", "children"], limits)
        guard case .array(let children)? = body["children"]?.value, !children.isEmpty else {
            throw .invalid("children", "must be an array of at least one child")
        }
        var fields = BodyFields(body)
        let text = fields.requiredText("lease", Self.leaseBytes)
        var command = waitCommand(&fields, isForApproval: false)
        let started = fields.secondsOfLease("started")
        try fields.check()
        let deadline = ContinuousClock.now + .seconds(try call.wait(limits: limits) ?? 0)
        let step = try await lease(text, call)
        command.holder = step.token.holder
        command.startedWall = started.map(step.job.wall) ?? 0
        command.takesOutcome = false
        let status = try await Problem.reporting { try await wait(for: command, of: step, until: deadline) }
        if status.isPending, status.isReady { try await storeResults(of: status.row, as: command, under: step) }
        guard let row = step.checkpoint(named: command.name) else { throw Problem(step.staleLease) }
        guard row.details.contentCode != .error, !row.isModelResponse else {
            throw .invalid("name", "is taken by a checkpoint that is not a join")
        }
        let isPending = row.details.contentCode == .pending
        if isPending { try requireLeader() }
        let value = isPending ? nil : try await value(of: row, step)
        return .json { json in
            json.field("ready", value != nil)
            json.field("value", raw: value)
        }
    }

    /// The value of a checkpoint, wherever it is stored.
    func value(of row: CheckpointRecord, _ step: LeasedStep) async throws(Problem) -> [UInt8] {
        guard row.details.hasFile else { return try await cluster.state.bytes(of: row.value) }
        return try await Problem.offLoop { try await values.checkpoint(row.details.file, of: step.key) }
    }

    /// Stores nothing if a user has run a child again since the wait became ready.
    private func storeResults(of row: CheckpointRecord, as request: WaitRequested, under step: LeasedStep)
        async throws(Problem)
    {
        // A node that has not applied a child's start takes it for finished.
        let state = try await newest()
        guard let task = state.task(step.key), state.isReady(row.wait, of: task, atWall: 0) else { return }
        let value =
            task.status == .cancelling
            ? Array(#"{"kind":"cancelled"}"#.utf8) : try await results(of: row.wait.children, under: step, in: state)
        var command = CheckpointSaved()
        command.name = request.name
        command.details.call = request.call
        command.details.startedWall = row.details.startedWall
        _ = try await Problem.offLoop { [command] in try await step.store(value, as: command, counting: checkpoints) }
    }

    private func results(of ids: [String], under step: LeasedStep, in state: ClusterState) async throws(Problem)
        -> [UInt8]
    {
        let limit = Int(Limits.version1.valueBytes)
        let documents = try await outcomes(of: ids, childrenOf: step.key, in: state, bytes: limit)
        let value = JSONWriter.document { json in
            json.object { json in
                json.field("kind", "children")
                json.name("tasks")
                json.array(of: documents) { $0.raw($1) }
            }
        }
        guard documents.count == ids.count, value.count <= limit else {
            throw Problem(.tooLarge, "the results of one join can have \(limit >> 20) MiB; join fewer children at once")
        }
        return value
    }
}
