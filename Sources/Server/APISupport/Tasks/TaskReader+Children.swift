package import APICore
package import ClusterState
package import JSON
package import Storage

extension TaskReader {
    /// Nil if the task was deleted, or has another parent.
    /// - Parameter state: from a strong read.
    package func child(_ id: String, of parent: TaskKey, in state: ClusterState) async throws(Problem) -> StoredTask? {
        guard let key = TaskKey(tenant: parent.tenant, id: id) else { return nil }
        var task = try await live(key, state)
        if task == nil { task = try await stored(key).get() }
        return task?.execution.parentID == parent.id ? task : nil
    }
}

extension StoredTask {
    package func writeChildFields(to json: inout JSONWriter) {
        json.field("task_id", key.id)
        json.field("title", title)
        json.field("task_type", taskType)
        json.field("status", status.name)
        json.field("cost_usd", decimal: execution.costMicroUSD, digits: 6)
    }
}
