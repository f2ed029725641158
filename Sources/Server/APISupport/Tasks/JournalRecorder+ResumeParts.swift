package import APICore
package import ClusterState
package import Orchestration
import Secrets
import Storage
import Telemetry

extension JournalRecorder {
    /// What PostgreSQL keeps for the resume of a task; nil if it has nothing, or if that has expired.
    package func resumeParts(of task: TaskKey, in state: ClusterState) async throws(Problem) -> [ResumePart]? {
        guard let store, let identity = ClusterIdentity(state) else { return nil }
        let cutoff = state.clock(atWall: UInt64(clamping: clock().microsecondsSince1970))
            .expiryCutoff(longestLifetime: policy.resumePeriod)
        return try await Problem.offLoop { [vault = policy.vault] () -> [ResumePart]? in
            let stored: [[UInt8]]
            do throws(JournalStore.ResumeError) {
                stored = try await store.resumeParts(of: task, in: identity, vault: vault, unexpiredAt: cutoff)
            } catch {
                switch error {
                case .store(let cause): throw Problem(cause)
                case .missing: return nil
                case .sealed(let cause):
                    throw Problem(
                        cause.isLocal ? .notReady : .wrongState, "the task's checkpoints cannot be opened: \(cause)")
                }
            }
            let parts = stored.compactMap(ResumePart.init(stored:))
            guard parts.count == stored.count else { throw Problem(.wrongState, "the task's checkpoints are damaged") }
            return parts.first?.head.hasRecordedSpec == true ? nil : parts
        }
    }
}
