import ClusterState
import Logging
import Raft
import SwiftProtobuf
import Synchronization
import Testing

@testable import Orchestration

/// The real state machine, with a role, a recovery and a confirmed index that the test sets.
final class MockDutyHost: DutyHost {
    struct Conditions {
        var hasRecovered = true
        /// Nil if every entry is confirmed at once.
        var confirmedIndex: LogIndex?
        var confirmedIndexReads = 0
    }

    let conditions = Mutex(Conditions())
    let log = DutyLogRecorder()
    private let current = Mutex(ClusterState())
    private let observers = Observers()
    private let watch = StandingWatch()

    init(leads: Bool = true) throws {
        elect(thisNode: leads, term: 1)
        var creation = ClusterCreated()
        creation.clusterID = "test"
        creation.generation = 1
        creation.machineVersion = ClusterState.supportedMachineVersion
        try apply(.clusterCreated(creation), inSession: false)
        var node = NodeAvailable()
        node.nodeID = 1
        node.bootID = 1
        node.incarnation = 7
        node.name = "n1"
        node.machineVersionMax = ClusterState.supportedMachineVersion
        try apply(.nodeAvailable(node), inSession: false)
    }

    var state: ClusterState { current.withLock { $0 } }
    var hasRecovered: Bool { conditions.withLock { $0.hasRecovered } }
    var confirmedIndex: LogIndex {
        conditions.withLock { conditions in
            conditions.confirmedIndexReads += 1
            return conditions.confirmedIndex ?? state.index
        }
    }
    var standing: Standing { watch.standing }
    var standings: AsyncStream<Standing> { watch.changes() }

    func observe(_ handler: @escaping @Sendable (AppliedBatch) -> Void) -> ObserverToken { observers.add(handler) }
    func remove(_ token: ObserverToken) { observers.remove(token) }

    func elect(thisNode: Bool, term: UInt64) {
        watch.changed(
            Standing(role: thisNode ? .leader : .follower, term: Term(term), leader: NodeID(thisNode ? 1 : 2)))
    }

    func addUser(_ name: String) throws { try apply(.userPut(.with { $0.name = name })) }

    func restoreSnapshot() { observers.notify(AppliedBatch(state: state, applied: [], isRestored: true)) }

    func apply(_ body: Command.OneOf_Body, inSession: Bool = true) throws {
        let batch = try current.withLock { state in
            let index = state.index.rawValue + 1
            let sequence = inSession ? index : 0
            var bytes = try Envelope(
                command: Command(body), session: inSession ? Envelope.Session(node: NodeID(1), boot: BootID(1)) : nil,
                sequence: sequence, floor: sequence, tenant: "default"
            ).encoded()
            let time = 1_700_000_000_000_000 + index * 1_000
            Envelope.stamp(&bytes, clusterTimeMicroseconds: time, wallTimeMicroseconds: time)
            let applied = try state.apply(index: LogIndex(index), term: Term(1), entry: bytes[...])
            return AppliedBatch(state: state, applied: [applied], isRestored: false)
        }
        if case .rejected(let reason) = batch.applied[0].outcome { Issue.record("command rejected: \(reason)") }
        observers.notify(batch)
    }

    /// Runs the duty until `body` returns.
    func running(_ duty: LeaderDuty, _ body: () async throws -> Void) async throws {
        try await withThrowingDiscardingTaskGroup { group in
            group.addTask(executorPreference: QueueExecutor()) { await duty.run(on: self, logger: self.log.logger) }
            try await body()
            group.cancelAll()
        }
    }
}
