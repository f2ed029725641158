import APICore
import ClusterState
import Workers

extension BodyFields {
    mutating func queues(allowingAll: Bool = false) -> [String]? {
        guard let names = texts("queues", 1...64, atMost: QueueName.limit) else { return nil }
        if names.isEmpty { refuse("queues", "must name at least one queue") }
        if !names.allSatisfy({ QueueName.isValid($0) || allowingAll && $0 == "*" }) {
            refuse("queues", "each must be \(QueueName.expectation)")
        }
        return Set(names).sorted()
    }
}

extension ClusterState {
    func requireWorkers(for subject: String) throws(Problem) {
        guard machineVersion < Self.workersSince else { return }
        throw Problem(
            .wrongState,
            "\(subject) needs state machine version \(Self.workersSince), which starts once all nodes have been upgraded"
        )
    }
}
