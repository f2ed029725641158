import APICore
import Access
import ClusterState
import Orchestration
import Storage

extension TaskReader {
    /// As the log has it, or PostgreSQL: it never changes, so that any copy will do.
    func creator(of key: TaskKey) async throws(Problem) -> String {
        if let creator = cluster.state.creator(of: key) { return creator }
        if let (task, _) = try? await archive?.entry(key, in: cluster.state) { return task.createdBy }
        // This node may be behind.
        if let creator = try await newest().creator(of: key) { return creator }
        // Since the first look the task may have come, gone to PostgreSQL, and left the live state.
        guard let stored = try await stored(key).get() else { throw notFound }
        return stored.createdBy
    }
}

extension ClusterState {
    /// Nil for a task that has left the state without being a dead letter.
    fileprivate func creator(of key: TaskKey) -> String? {
        task(key)?.spec.createdBy ?? deadLetter(key)?.record.createdBy
    }
}
