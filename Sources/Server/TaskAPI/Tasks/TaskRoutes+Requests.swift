import APICore
import APISupport
import Access
import Cache
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import Storage

extension TaskRoutes {
    /// `GET /api/v1/tasks/{task_id}`
    func readTask(_ call: Call) async throws(Problem) -> Answer {
        let key = try key(call)
        let wait = try call.wait(limits: limits)
        let isMinimal = call.prefersMinimal
        var first: (state: ClusterState, isStrong: Bool)? = try await tasks.state(
            for: call, about: key, waits: wait != nil)
        var applied: UInt64?
        if let wait, first?.state.task(key)?.status.isTerminal == false {
            first = nil
            if await tasks.waitUntilTerminal(key, seconds: wait) { applied = wait }
        }
        let seen = first ?? (state: cluster.state, isStrong: true)
        do throws(StorageError) {
            if let (task, level) = try await tasks.archive?.entry(key, in: seen.state) {
                let json = isMinimal ? StoredTask.minimal(of: task.json) : task.json
                var answer = tasks.answer(json: json, tag: task.entityTag, seen.state, isMinimal: isMinimal)
                answer.headers[.amasCache] = level.headerValue
                return answer
            }
        } catch {
            // Otherwise this node may be behind, and the task live.
            if seen.isStrong { throw Problem(error) }
        }
        let document =
            try call.consistency() == .stale
            ? try await staleDocument(key, seen.state)
            : try await tasks.document(key, seen.state, isStrong: seen.isStrong)
        var answer = tasks.answer(document, seen.state, isMinimal: isMinimal)
        if let applied { answer.noteApplied("wait=\(applied)") }
        return answer
    }

    /// A stale read works without a quorum, so it cannot promise that there is no such task.
    private func staleDocument(_ key: TaskKey, _ state: ClusterState) async throws(Problem) -> StoredTask {
        if let document = try await tasks.live(key, state) { return document }
        if let stored = try await tasks.stored(key).get() { return stored }
        throw Problem(.notFound, "task not found on this node; use consistency=strong to be certain")
    }

    /// `POST /api/v1/tasks/{task_id}/execute`
    func executeTask(_ call: Call) async throws(Problem) -> Answer {
        try await commands.execute(call, onlyDeadLetter: false)
    }

    /// `POST /api/v1/tasks/{task_id}/cancel`
    func cancelTask(_ call: Call) async throws(Problem) -> Answer {
        let key = try key(call)
        var command = CancelTask()
        command.taskID = key.id
        command.requestedBy = call.caller.name
        command.reason = try reason(call, limitBytes: limits.cancelReasonBytes)
        if let idempotency = try idempotency(call) { command.idempotency = idempotency }
        let ended: TaskStatus
        switch try await commands.propose(.cancelTask(command), call) {
        case .accepted(let accepted): return try await commands.triggered(accepted)
        case .rejected(.evicted(let status, _)): ended = status
        case .rejected(.unknownTask):
            // The log knows only what is live. Whether the task ever was is PostgreSQL's to say.
            guard let stored = try await tasks.stored(key).get() else { throw refusal(.unknownTask) }
            ended = stored.status
        case .rejected(let rejection): throw refusal(rejection)
        }
        // As for one that is live: who wants it cancelled has what he wants.
        guard ended == .cancelled else {
            throw Problem(.wrongState, "the task has already finished: it is \(ended.name)")
        }
        return try await commands.triggered(.init(key: key, revision: .zero, isReplayed: false))
    }
}
