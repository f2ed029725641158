public import ClusterState
import Raft
public import Storage

/// A copy in PostgreSQL of one part of the replicated state, which the leader keeps current.
///
/// A mirror is given only states that a quorum has confirmed, so a leader whose state has diverged writes nothing.
public protocol Mirror: Sendable {
    associatedtype ChangeKey: Equatable & Sendable
    associatedtype Content: Equatable & Sendable

    /// What is copied, for the log: "deliveries".
    var subject: String { get }
    /// The shortest time between two writes.
    var interval: Duration { get }
    /// How often the copy is checked without a change, because PostgreSQL may have lost writes in a failover.
    var checkInterval: Duration { get }

    /// Changes whenever the content may have changed. It is computed after each batch, so it must be cheap.
    func changeKey(of state: ClusterState) -> ChangeKey
    /// The content, or a version that identifies it. Nil if there is nothing to copy or to check.
    func content(of state: ClusterState) -> Content?
    /// Whether PostgreSQL is known to still have what was written from the state at `revision`.
    func isIntact(asOf revision: Revision, of cluster: ClusterIdentity) async throws(StorageError) -> Bool
    /// Writes what PostgreSQL lacks. It must be safe to repeat.
    /// - Returns: whether PostgreSQL has caught up with the state.
    func write(_ content: Content, of state: ClusterState, as cluster: ClusterIdentity) async throws(StorageError)
        -> Bool
}

private struct MirrorProgress<Content: Sendable>: Sendable {
    /// A confirmation arrives beside the log and wakes no duty.
    static var confirmationInterval: Duration { .milliseconds(50) }

    var written: (content: Content, revision: Revision)?
    var nextCheck = ContinuousClock.now
    /// The state to write is kept until it is confirmed, because under load the newest state never is.
    var unconfirmed: (content: Content, state: ClusterState)?
}

extension Mirror {
    /// A mirror whose `write` starts at a cursor in PostgreSQL needs no other check.
    public func isIntact(asOf revision: Revision, of cluster: ClusterIdentity) async throws(StorageError) -> Bool {
        false
    }

    public func duty(on cluster: any DutyHost) -> LeaderDuty {
        LeaderDuty(
            name: "write \(subject) to PostgreSQL", wakesOn: { self.changeKey(of: $0) }, timing: .paced(by: interval),
            progress: MirrorProgress<Content>()
        ) { _, progress in
            try await self.pass(on: cluster, &progress)
        }
    }

    private func pass(
        on cluster: any DutyHost, _ progress: inout MirrorProgress<Content>
    ) async throws(StorageError) -> LeaderDuty.Next {
        let state = progress.unconfirmed?.state ?? cluster.state
        guard let identity = ClusterIdentity(state),
            let content = progress.unconfirmed?.content ?? self.content(of: state)
        else { return .idle }
        if progress.unconfirmed == nil, let written = progress.written, written.content == content {
            guard progress.nextCheck <= .now else {
                return .after(ContinuousClock.now.duration(to: progress.nextCheck))
            }
            if try await isIntact(asOf: written.revision, of: identity) {
                progress.nextCheck = .now + checkInterval
                return .after(checkInterval)
            }
        }
        guard state.index <= cluster.confirmedIndex else {
            progress.unconfirmed = (content, state)
            return .sleep(MirrorProgress<Content>.confirmationInterval)
        }
        progress.unconfirmed = nil
        if try await write(content, of: state, as: identity) {
            progress.written = (content, state.revision)
            progress.nextCheck = .now + checkInterval
        }
        // The next pass also finds what changed while this state waited for its confirmation.
        return .sleep(interval)
    }
}
