package import APICore
package import Access
import ClusterState
import Inputs
package import Storage

extension ClusterState {
    /// The service, once the cluster's state machine version allows its use.
    package func require<Service>(_ service: Service?) throws(Problem) -> Service {
        guard machineVersion >= Self.inputsSince, let service else {
            throw Problem(
                .wrongState,
                "uploads, secrets, baselines and git and file URLs need state machine version \(Self.inputsSince), which "
                    + "starts once all nodes have been upgraded")
        }
        return service
    }
}

extension FileStore {
    /// Nil also for another user's upload.
    package func upload(_ id: String, of caller: Principal) async throws(Problem) -> StoredFile? {
        guard id.isFileName else { return nil }
        do throws(FileStoreError) {
            return try await file(id, .upload, tenant: caller.tenant).flatMap { $0.owner == caller.name ? $0 : nil }
        } catch {
            throw Problem(error)
        }
    }
}
