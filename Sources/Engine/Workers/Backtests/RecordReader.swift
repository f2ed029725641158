package import ClusterState
package import Orchestration
import Secrets
import Storage
import SwiftProtobuf
import Synchronization

/// Reads the records of completed tasks, and keeps each in memory until the lease of its run has ended.
package final class RecordReader: Sendable {
    private static let leasePoll = Duration.seconds(1)
    private static let missing = WorkerError.noRecord("the task's record has expired or was deleted")

    private let cluster: any ClusterService
    private let journal: JournalRecorder
    private let cache = Mutex<[StateHash: RecordedStep]>([:])

    package init(cluster: any ClusterService, journal: JournalRecorder) {
        self.cluster = cluster
        self.journal = journal
    }

    package func record(forRun job: JobView) async throws(WorkerError) -> RecordedStep {
        guard let lease = job.record.leaseID, !cluster.state.isDeleted(job.task.key) else { throw Self.missing }
        guard !cluster.state.isRevoked(job), !cluster.state.isDeleted(agent: job.record.agent, for: job.task) else {
            throw .noRecord("the backtest's user, key or agent was removed")
        }
        if let known = cache.withLock({ $0[lease] }) { return known }
        let record = try await record(ofStep: job.record.step, of: job.task.key)
        cache.withLock { $0[lease] = record }
        Task {
            while cluster.state.readableJob(leased: lease) != nil { try? await Task.sleep(for: Self.leasePoll) }
            cache.withLock { $0[lease] = nil }
        }
        return record
    }

    package func record(ofStep step: UInt32, of key: TaskKey) async throws(WorkerError) -> RecordedStep {
        try await WorkerError.offLoop { [self] in
            let encoded = try await parts(of: key)
            let parts = encoded.compactMap(ResumePart.init(stored:))
            guard parts.count == encoded.count else { throw WorkerError.noRecord("the task's record is damaged") }
            guard let record = RecordedStep(step: step, of: key, parts: parts) else { throw Self.missing }
            return record
        }
    }

    private func parts(of key: TaskKey) async throws(WorkerError) -> [[UInt8]] {
        let state = cluster.state
        guard !state.isDeleted(key) else { return [] }
        if let task = state.task(key) {
            guard task.record.recordDays > 0 else { return [] }
            // This fails if the task is evicted meanwhile, and PostgreSQL then has it.
            if let parts = await state.reading({ try? $0.resumeParts(of: task) }) { return parts }
        }
        guard let store = journal.store, let identity = ClusterIdentity(state) else { return [] }
        do throws(JournalStore.ResumeError) {
            return try await store.resumeParts(of: key, in: identity, vault: journal.policy.vault)
        } catch {
            switch error {
            case .missing: return []
            case .store: throw .noRecord("the task's record cannot be read, because PostgreSQL is unavailable")
            case .sealed(let cause): throw .noRecord("the task's record cannot be decrypted: \(cause)")
            }
        }
    }
}
