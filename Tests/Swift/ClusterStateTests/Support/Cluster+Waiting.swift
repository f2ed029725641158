import ClusterState
import Raft
import SwiftProtobuf

extension Cluster {
    /// A cluster whose tasks can wait without a node.
    static func withWaiting(nodes: Int = 1, slots: UInt32 = 4) throws -> Cluster {
        try Cluster(nodes: nodes, slots: slots, version: ClusterState.waitingSince)
    }

    /// The step has failed in a way that may pass.
    @discardableResult
    mutating func retry(_ id: String, step: UInt32 = 0, after milliseconds: UInt64 = 1_000) throws -> Applied {
        let epoch = try task(id).record.epoch
        return try request(
            .stepCompleted(
                .with {
                    $0.taskID = id
                    $0.epoch = epoch
                    $0.step = step
                    $0.outcomeCode = .retry
                    $0.retryMilliseconds = milliseconds
                    $0.usage.costMicroUsd = 10
                    $0.failure = Failure(.agentsFailed, message: "503")
                }))
    }

    /// The executor has nothing left that it could do now.
    @discardableResult
    mutating func park(_ id: String) throws -> Applied {
        let epoch = try task(id).record.epoch
        return try request(
            .taskParked(
                .with {
                    $0.taskID = id
                    $0.epoch = epoch
                }))
    }

    @discardableResult
    mutating func decide(
        _ id: String, step: String = "s0", _ isApproved: Bool, by person: String = "olga",
        _ idempotency: IdempotencyKey? = nil
    ) throws -> Applied {
        try request(
            .stepDecided(
                .with {
                    $0.taskID = id
                    $0.stepID = step
                    $0.isApproved = isApproved
                    $0.decidedBy = person
                    $0.reason = "as agreed"
                    if let idempotency { $0.idempotency = idempotency }
                }))
    }

    /// Goes on with what a snapshot brings back.
    mutating func restart() throws {
        var writer = SnapshotWriter(state)
        var reader = SnapshotReader()
        while let chunk = writer.next() { try reader.append(chunk) }
        state = try reader.finish()
    }
}
