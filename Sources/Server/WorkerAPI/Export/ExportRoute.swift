package import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import Orchestration
import Storage
import SwiftProtobuf
import Workers

/// Exports what a replay of a task needs. The values are not redacted, so the caller needs a worker's rights too.
package struct ExportRoute: RouteGroup, RequestHandler {
    let work: WorkRoutes

    package init(_ work: WorkRoutes) { self.work = work }

    package var context: APIContext { work.context }
    package var schemas: [NamedSchema] { Schemas.exports + Schemas.directories }

    package var routes: [Route] {
        [
            Route(
                method: .get, path: "/api/v1/tasks/{task_id}/export", access: .needsForTask(.executeTasks),
                traits: RouteTraits(requestClass: .waiting, isConfidential: true), operation: "export_task",
                summary: "Export the unredacted checkpoints of a task for a local replay. Also needs queue:work.",
                responses: [
                    .init(200, "The export.", schema: "TaskExport"),
                    .init(409, "The task has no worker step that can continue.", schema: "Problem"),
                ], handler: export)
        ] + directoryRoutes
    }

    private func export(_ call: Call) async throws(Problem) -> Answer {
        let key = try key(call)
        try await require(.workQueues, for: "an export has unredacted values", call)
        let live = try await newest()
        let document = try await work.tasks.document(key, live, isStrong: true)
        guard let state = try await state(withCheckpointsOf: key, live), let task = state.task(key) else {
            throw Problem(
                .wrongState,
                "the task is \(document.status.name), and its checkpoints are no longer kept; only a task that is "
                    + "unfinished or can be resumed (journal.resume_days) can be exported")
        }
        let jobs = state.activeWorkerSteps(of: task).map { state.nextJob(forStep: $0, of: task) }
        guard !jobs.isEmpty else { throw Problem(.wrongState, "the task has no unfinished step for a worker") }
        for job in jobs { try requireWork(on: job.record.queue, agent: job.plan.agent, call, in: live) }
        let turn = task.spec.isTurn ? try await Problem.offLoop { try await start(ofTurn: key, in: state) } : nil
        note(.done, "task/\(key.id)", call)
        let export = TaskExport(
            task: document, jobs: jobs, turn: turn, state: state, work: work, memory: RequestMemory.current)
        return .stream(type: "application/json") { write in try await export.write(to: write) }
    }

    /// What the turn has read: the copy from its failure, or else the conversation as it is.
    private func start(ofTurn key: TaskKey, in state: ClusterState) async throws -> TurnRecording {
        guard let (found, turn) = try await work.conversations.turn(of: key, in: cluster.state) else {
            throw Problem(.wrongState, "the conversation of this turn was deleted")
        }
        let copies = state.checkpoints(of: key, step: 0).filter { $0.name.hasPrefix(RecordedStep.turnPrefix) }
        guard turn.status != nil, let copy = copies.last(where: \.record.isModelResponse) else {
            guard turn.number > found.record.lastCommittedTurn else {
                throw Problem(
                    .wrongState, "no worker has reported the failure of this turn, and a later one has committed")
            }
            let current = WorkRoutes.LeasedTurn(conversation: found.record, turn: turn, state: found.state)
            return try await work.newRecording(of: current, ConversationChange())
        }
        let bytes = try await state.content(of: copy.record, in: key, reading: work.values)
        let recording = try TurnRecording(serializedBytes: bytes)
        // Once the response has begun, an error could only abort it.
        _ = try await work.history(before: recording, of: key, start: 0, limit: 1)
        return recording
    }

    func requireWork(on queue: String, agent id: String, _ call: Call, in state: ClusterState) throws(Problem) {
        try work.require(queue, call.caller)
        guard call.caller.scope != nil else { return }
        guard let agent = state.agent(tenant: call.tenant, id: id), call.caller.reaches(agent.record.ownership)
        else { throw Problem(.forbidden, "the agent \(id) belongs to another team, or was deleted") }
    }

    /// Nil if neither the live state nor PostgreSQL has the checkpoints.
    func state(withCheckpointsOf key: TaskKey, _ live: ClusterState) async throws(Problem) -> ClusterState? {
        if let record = live.task(key)?.record {
            if record.isRestoring { throw .restoring }
            if record.status.isTerminal, !record.isResumable { return nil }
            if !record.hasRestore {
                // A fold can replace the task's payloads while a slow client reads the export.
                var pinned = live
                pinned.payloadSource = live.payloadSource?.pinned()
                return try await Problem.reporting { try await pinned.loadHistory(of: key) }
            }
        }
        guard let parts = try await work.journal.resumeParts(of: key, in: live),
            let stored = try await archivedSpec(of: key, in: live)
        else { return nil }
        let spec = try await work.conversations.restoringKey(in: stored, of: live)
        return try await Problem.offLoop { live.including(key, spec: spec, parts: parts) }
    }

    private func archivedSpec(of key: TaskKey, in state: ClusterState) async throws(Problem) -> TaskSpec? {
        guard let store = work.tasks.store, let identity = ClusterIdentity(state) else { return nil }
        do throws(StorageError) {
            let found = try await store.evidence(on: [key.id], tenant: key.tenant, archiveOf: key.id, of: identity)
            return found.first?.archive?.spec
        } catch {
            throw Problem(error)
        }
    }
}
