package import APICore
import Access
package import ClusterState
import Orchestration
import Storage

extension TaskReader {
    /// As the log has it, or PostgreSQL: only a reassignment changes it, so any copy will do.
    package func ownership(of key: TaskKey) async throws(Problem) -> Ownership {
        if let ownership = cluster.state.ownership(of: key) { return ownership }
        if let (task, _) = try? await archive?.entry(key, in: cluster.state) { return task.ownership }
        // This node may be behind.
        if let ownership = try await newest().ownership(of: key) { return ownership }
        // Since the first look the task may have come, gone to PostgreSQL, and left the live state.
        guard let stored = try await stored(key).get() else { throw notFound }
        return stored.ownership
    }
}

extension ClusterState {
    /// Nil for a task that has left the state without being a dead letter.
    fileprivate func ownership(of key: TaskKey) -> Ownership? {
        task(key)?.spec.ownership ?? deadLetter(key)?.record.ownership
    }
}
