import APICore
import Automation
import ClusterState
import Orchestration
import RaftServer
import Storage

extension ClusterState {
    /// The service, once the cluster's state machine version allows its use.
    func require<Service>(_ service: Service?) throws(Problem) -> Service {
        guard machineVersion >= Self.inputsSince, let service else {
            throw Problem(
                .wrongState,
                "uploads, secrets, baselines and git and file URLs need state machine version \(Self.inputsSince), which "
                    + "starts once all nodes have been upgraded")
        }
        return service
    }
}

extension Problem {
    /// Runs work in a task of its own, which leaves the event loop.
    static func offLoop<Value: Sendable>(
        _ work: @escaping @Sendable () async throws -> Value
    ) async throws(Problem) -> Value {
        try await Task(operation: work).result.mapError { error in
            (error as? FileStoreError).map(Problem.init) ?? (error as? AutomationError).map(Problem.init)
                ?? error as? Problem ?? Problem(.internal)
        }.get()
    }
}
