import APICore
import APISupport
import Access
import ClusterState

extension RequestHandler {
    /// Only those who may control or approve a task get its checkpoints and the details of its approval requests.
    func mayReadContent(ofTaskOf object: Ownership, _ call: Call) async -> Bool {
        for permission in Permission.forTaskContent where await allows(permission, onTaskOf: object, call) {
            return true
        }
        return false
    }
}
