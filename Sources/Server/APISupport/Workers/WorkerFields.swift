import APICore
import ClusterState
import Secrets
import Storage
import SwiftProtobuf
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

    /// Seconds since the worker received the claim: up to ten years.
    mutating func secondsOfLease(_ field: String) -> Double? { number(field, 0...315_360_000) }
}

extension ClusterState {
    func requireWorkers(for subject: String) throws(Problem) { try require(version: Self.workersSince, for: subject) }

    func require(version: UInt32, for subject: String) throws(Problem) {
        guard machineVersion < version else { return }
        throw Problem(
            .wrongState,
            "\(subject) needs state machine version \(version), which starts once all nodes have been upgraded")
    }
}

extension JobView {
    /// The time that a worker gives as seconds since it received the claim.
    func wall(after seconds: Double) -> UInt64 { record.lease.claimedWall + UInt64(seconds * 1_000_000) }
}

extension ValueStore {
    /// Nil if the cluster has no file store, and the value may fit in the log.
    func file(forCheckpoint value: [UInt8], of task: TaskView) async throws(Problem) -> ValueFile? {
        try await offLoop { store -> ValueFile? in
            do {
                return try await store.store(checkpoint: value, of: task)
            } catch ValueStore.Failure.store(.noSharedStore) where value.count <= Limits.version1.checkpointBytes {
                return nil
            }
        }
    }

    /// Runs a call to the store in a task of its own, which leaves the event loop.
    func offLoop<Value: Sendable>(_ body: @escaping @Sendable (ValueStore) async throws -> Value) async throws(Problem)
        -> Value
    {
        try await Problem.offLoop {
            do {
                return try await body(self)
            } catch let failure as Failure {
                throw Problem(failure)
            }
        }
    }
}

extension Problem {
    init(_ failure: ValueStore.Failure) {
        switch failure {
        case .lost:
            self.init(
                .valueLost, "the file store no longer has the value; it was deleted, or lost with PostgreSQL's data")
        case .sealing(let error): self.init(.storeUnavailable, error.description)
        case .store(.noSharedStore):
            self.init(.tooLarge, "in a cluster of several nodes, large values need PostgreSQL: set postgres.url")
        case .store(.overQuota(let limit)):
            self.init(
                .tooLarge,
                "the uploads and large values of the task's creator would exceed \(limit >> 20) MiB "
                    + "(inputs.quota_megabytes); delete some uploads or tasks")
        case .store(let error): self.init(error)
        }
    }
}
