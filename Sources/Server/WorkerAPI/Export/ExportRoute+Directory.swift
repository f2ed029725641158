import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import Storage
import SwiftProtobuf
import Workers

/// Returns the packs of a task's directory. The client unpacks them, so that no node parses an agent's archive.
extension ExportRoute {
    /// The snapshots of one step.
    private struct History {
        /// What a turn began with.
        var base: [String] = []
        var snapshots: [CheckpointView] = []
        /// Nil if only the conversation's directory is left.
        var checkpoints: (state: ClusterState, step: UInt32)?
    }

    var directoryRoutes: [Route] {
        let path = "/api/v1/tasks/{task_id}/directory"
        let traits = RouteTraits(requestClass: .waiting, isConfidential: true)
        let step = QueryParameter("step", "The step's ID. Default: the first step of a worker.", Schemas.filled)
        let at = QueryParameter(
            "at", "The directory as this checkpoint has left it. Default: the newest.", Schemas.filled)
        let gone = Route.Response(409, "The task's checkpoints are no longer kept.", schema: "Problem")
        let lost = Route.Response(410, "The file store has lost a pack.", schema: "Problem")
        return [
            Route(
                method: .get, path: path, access: .needsForTask(.executeTasks), traits: traits,
                operation: "export_directory",
                summary: "List the packs of an agent's directory. Also needs queue:work.",
                query: [at, step],
                responses: [.init(200, "The packs, oldest first.", schema: "Directory"), gone, lost],
                handler: listPacks),
            Route(
                method: .get, path: "\(path)/{file_id}", access: .needsForTask(.executeTasks), traits: traits,
                operation: "export_directory_pack",
                summary: "Download one pack of an agent's directory, a .tar.gz. Also needs queue:work.", query: [step],
                responses: [.init(200, "The bytes of the pack."), gone, lost], handler: downloadPack),
        ]
    }

    private func listPacks(_ call: Call) async throws(Problem) -> Answer {
        let key = try key(call)
        let history = try await history(of: key, call)
        var snapshots = history.snapshots
        if let name = call.query["at"] {
            guard let (state, step) = history.checkpoints else { throw Self.notKept }
            guard let row = state.checkpoint(name, of: key, step: step), row.details.contentCode != .pending else {
                throw Problem(.notFound, "the step has no finished checkpoint of this name; see amas task explain")
            }
            snapshots.removeAll { $0.record.sequence > row.sequence }
        }
        let owner = try await work.fileAccess.owner(of: key)
        var packs: [FileReference] = []
        for id in snapshots.last?.record.details.directory.packs ?? history.base {
            packs.append(try await pack(id, of: owner, key).reference)
        }
        note(.done, "task/\(key.id)", call)
        return .json { json in
            json.field("checkpoint", snapshots.last?.name)
            json.field("packs", raw: packs.json.written())
        }
    }

    private func downloadPack(_ call: Call) async throws(Problem) -> Answer {
        let key = try key(call)
        let id = call.parameters[1]
        let history = try await history(of: key, call)
        guard
            history.base.contains(id)
                || history.snapshots.contains(where: { $0.record.details.directory.packs.contains(id) })
        else { throw Problem(.notFound, "the task's directory has no such pack") }
        let file = try await pack(id, of: work.fileAccess.owner(of: key), key)
        note(.done, "task/\(key.id)", call)
        return try await work.fileAccess.send(file)
    }

    private func pack(_ id: String, of owner: FileOwner, _ key: TaskKey) async throws(Problem) -> Attachment {
        guard let file = try await work.fileAccess.file(id, of: owner, tenant: key.tenant), file.reference.isPack else {
            throw Problem(.valueLost, "the file store no longer has the pack \(id)")
        }
        return file
    }

    private static let notKept = Problem(
        .wrongState,
        "the task's checkpoints are no longer kept; a directory lasts while its task is unfinished, can be resumed or has "
            + "a record (record_days), and in a conversation until the next turn completes")

    private func history(of key: TaskKey, _ call: Call) async throws(Problem) -> History {
        try await require(.workQueues, for: "a directory is not redacted", call)
        let live = try await newest()
        let task = try await work.tasks.document(key, live, isStrong: true)
        let kept = try await keptState(of: task, call.query["step"], in: live)
        var step = 0
        if let kept { step = try Self.step(of: kept.spec, named: call.query["step"]) }
        let agent = task.plan[step].agent
        let queue = kept?.spec.steps[step].queue ?? live.agent(tenant: key.tenant, id: agent)?.record.spec.queue ?? ""
        try requireWork(on: queue, agent: agent, call, in: live)

        var history = History()
        if let kept {
            let rows = kept.state.snapshots(of: key, step: UInt32(step))
            history.base = rows.first(where: \.record.isModelResponse)?.record.details.directory.packs ?? []
            history.snapshots = rows.filter { !$0.record.isModelResponse }
            history.checkpoints = (kept.state, UInt32(step))
        }
        // The conversation has the directory that the last completed turn has left, and that a later one begins with.
        if let (found, turn) = try await work.conversations.turn(of: key, in: live) {
            let last = found.record.lastCommittedTurn
            if turn.number > last || turn.number == last && kept == nil {
                history.base = found.record.directory.packs
                return history
            }
        }
        guard kept != nil else { throw Self.notKept }
        return history
    }

    /// A state with the checkpoints of an unfinished or failed task, or with the record of a completed one.
    private func keptState(of task: StoredTask, _ stepID: String?, in live: ClusterState) async throws(Problem)
        -> (state: ClusterState, spec: TaskSpec)?
    {
        var state: ClusterState?
        if task.status == .completed {
            for (step, planned) in task.plan.enumerated() where state == nil && stepID ?? planned.id == planned.id {
                state = try? await work.records.record(ofStep: UInt32(step), of: task.key).state
            }
        } else {
            state = try await self.state(withCheckpointsOf: task.key, live)
        }
        return state.flatMap { state in state.task(task.key).map { (state, $0.spec) } }
    }

    private static func step(of spec: TaskSpec, named id: String?) throws(Problem) -> Int {
        guard let step = spec.steps.firstIndex(where: { !$0.queue.isEmpty && id ?? $0.id == $0.id }) else {
            throw Problem(.notFound, "the task has no such step of a worker")
        }
        return step
    }
}

extension Schemas {
    static let directories: [NamedSchema] = [("Directory", record(["checkpoint": nullable(string), "packs": files]))]
}
