import Access
import ClusterState
import Raft
import RaftServer
import SwiftProtobuf
import Synchronization

/// A log that nobody contradicts, and the real state that comes of it: what all nodes of a cluster see that has no lag.
final class TestLog: AccessLog {
    private struct World {
        var state = ClusterState()
        /// Microseconds since 1970, of the cluster and on the wall.
        var time: UInt64 = 1_800_000_000_000_000
        var failure: RequestError?
    }

    private let world = Mutex(World())

    init() throws {
        try apply(
            .clusterCreated(
                .with {
                    $0.clusterID = "test-cluster"
                    $0.generation = 1
                    $0.machineVersion = ClusterState.accessSince
                }))
    }

    var state: ClusterState { world.withLock { $0.state } }
    var time: UInt64 { world.withLock { $0.time } }

    func propose(_ body: Command.OneOf_Body, tenant: String, act: Act?) async throws(RequestError) -> Outcome {
        if let failure = world.withLock({ $0.failure }) { throw failure }
        do {
            return try apply(body, act: act)
        } catch {
            throw .stopped(reason: "\(error)")
        }
    }

    @discardableResult
    func apply(_ body: Command.OneOf_Body, act: Act? = nil) throws -> Outcome {
        var command = Command(body)
        if let act { command.act = act }
        var bytes = try Envelope(command: command, session: nil, sequence: 0, floor: 0, tenant: "default").encoded()
        let time = time
        Envelope.stamp(&bytes, clusterTimeMicroseconds: time, wallTimeMicroseconds: time)
        let entry = bytes[...]
        return try world.withLock { world in
            try world.state.apply(index: world.state.index.next, term: Term(1), entry: entry).outcome
        }
    }

    /// From now on nothing is answered; nil: everything again.
    func fail(_ failure: RequestError?) { world.withLock { $0.failure = failure } }

    /// Lets time pass, with everything that is due by then, as the leader does.
    func pass(seconds: UInt64) throws {
        let time = world.withLock { world in
            world.time += seconds * 1_000_000
            return world.time
        }
        while let next = state.nextTimer, next.microseconds <= time {
            try apply(.timersDue(.with { $0.timeMicroseconds = time }))
        }
    }

    /// The records of the audit chain about an action.
    func acts(_ action: String) -> [String] {
        state.auditRecords(from: 1, limit: 1_000).map(\.record.line).filter { $0.contains("\"\(action)\"") }
    }
}

/// What a node has that no entry has reached since.
struct LaggingLog: AccessLog {
    let state: ClusterState

    func propose(_ body: Command.OneOf_Body, tenant: String, act: Act?) async throws(RequestError) -> Outcome {
        throw .noQuorum
    }
}
