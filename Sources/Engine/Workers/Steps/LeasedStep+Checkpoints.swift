import Access
package import ClusterState
import FoundationEssentials
import Orchestration
import Storage
import SwiftProtobuf
package import Telemetry

extension LeasedStep {
    /// Stores a checkpoint of protocol 1, and returns the first value of its name.
    /// - Parameter stored: counts the checkpoints that are new.
    package func storeEchoing(
        _ value: [UInt8], as command: CheckpointSaved, counting stored: Counter
    ) async throws(WorkerError) -> [UInt8] {
        let limit = Limits.version1.checkpointBytes
        guard value.count <= limit else {
            throw .tooLarge("the limit for one checkpoint is \(limit) bytes with protocol 1; \(Self.largeDataRemedy)")
        }
        var command = command
        command.value = Payload(bytes: value)
        if try await save(command, counting: stored) { return value }
        let state = cluster.state
        guard let first = state.checkpoint(command.name, of: key, step: token.step)?.value else { throw staleLease }
        return try await state.load(first)
    }

    /// Stores a checkpoint in the log, or in the file store if it is large.
    /// - Parameter stored: counts the checkpoints that are new.
    /// - Returns: whether the name now has this content.
    package func store(
        _ content: [UInt8], as command: CheckpointSaved, counting stored: Counter
    ) async throws(WorkerError) -> Bool {
        let isValue = command.details.contentCode == .value
        if !isValue || !ValueStore.needsFile(checkpointOf: content.count, in: job.task.record) {
            do throws(WorkerError) {
                return try await commit(content, in: nil, as: command, counting: stored)
            } catch {
                // Checkpoints that were stored in parallel have taken the space in the log.
                guard isValue, error.exceedsLog else { throw error }
            }
        }
        let file = try await values.file(forCheckpoint: content, of: job.task)
        return try await commit(content, in: file, as: command, counting: stored)
    }

    /// - Parameter file: nil if the content goes into the log.
    private func commit(
        _ content: [UInt8], in file: ValueFile?, as command: CheckpointSaved, counting counter: Counter
    ) async throws(WorkerError) -> Bool {
        var command = command
        if let file {
            command.details.file = file
        } else if !content.isEmpty {
            command.value = Payload(bytes: content)
        }
        let isNew: Bool
        do throws(WorkerError) {
            isNew = try await save(command, counting: counter)
        } catch {
            if let file, !error.isServerFault { await values.discard(file.id) }
            throw error
        }
        if isNew, file == nil || command.details.hasModelCaller { return true }
        if let file, !isNew { await values.discard(file.id) }
        guard let stored = checkpoint(named: command.name) else { throw staleLease }
        if isNew {
            journal?.record(value: content, ofCheckpointAt: StateJournal.position(of: stored, step: token.step))
            return true
        }
        if command.details.onceCode == .started {
            // Only a repeated request of this attempt may find the function started.
            return stored.details.onceCode == .started && stored.details.contentCode == .pending
                && stored.attempt == job.record.claims
        }
        // A repeated reservation finds its own call, also if that has been filled since.
        if command.details.contentCode == .pending { return stored.details.call == command.details.call }
        let digest = stored.details.hasFile ? stored.details.file.sha256 : stored.value.sha256
        return stored.details.contentCode == command.details.contentCode
            && digest == (file?.sha256 ?? command.value.sha256)
    }

    /// - Returns: false if the name was taken.
    private func save(_ command: CheckpointSaved, counting stored: Counter) async throws(WorkerError) -> Bool {
        var command = command
        command.holder = token.holder
        let outcome = try await propose(.checkpointSaved(command), act: auditEvent(of: command))
        guard outcome == .done(count: 1) else { return false }
        stored.increment()
        await cluster.brake(job.record.user)
        return true
    }

    /// Nil unless the checkpoint cancels a child. A repeated request finds its name filled, and cancels nothing.
    private func auditEvent(of command: CheckpointSaved) -> Act? {
        guard !command.cancelledChild.isEmpty,
            (checkpoint(named: command.name)?.details.contentCode ?? .pending) == .pending
        else { return nil }
        var act = Act()
        act.actor = job.task.grant.user
        act.action = "task.cancel"
        act.resource = "task/\(command.cancelledChild)"
        act.details = "by task/\(key.id)"
        return act
    }
}

extension ValueStore {
    /// Nil if the cluster has no file store, and the value may fit in the log.
    func file(forCheckpoint value: [UInt8], of task: TaskView) async throws(WorkerError) -> ValueFile? {
        try await WorkerError.offLoop { () -> ValueFile? in
            do {
                return try await store(checkpoint: value, of: task)
            } catch ValueStore.Failure.store(.noSharedStore) where value.count <= Limits.version1.checkpointBytes {
                return nil
            }
        }
    }
}
