import ClusterState
import Raft
import RaftServer
public import Secrets
import Synchronization

/// Keeps the latest keyring report of each of the other running members.
///
/// A member runs while its peer link is up and not silent. Its report counts until it restarts or sends another.
public final class MemberKeyrings: Sendable {
    struct Snapshot {
        /// The other running members that have reported.
        var members: [NodeID: NodeKeyring] = [:]
        /// False if a report is outstanding, or if this node reaches no quorum and so cannot tell who runs.
        var isComplete = true
    }

    private struct State {
        var ownKeyIDs: [String] = []
        var boots: [NodeID: BootID] = [:]
        var reports: [NodeID: (report: NodeKeyring.Report, receivedAt: ContinuousClock.Instant)] = [:]
        var nextQuery = ContinuousClock.now
    }

    private static let checkInterval = Duration.milliseconds(10)
    /// Longer than the interval of `KeyringMonitor`'s reports, because only older releases need to be queried.
    private static let refreshAge = Duration.seconds(2)

    private let cluster: Cluster
    private let createdAt = ContinuousClock.now
    private let state = Mutex(State())

    public init(cluster: Cluster) {
        self.cluster = cluster
        KeyringMessage.subscribe(on: cluster) { [weak self] node, message in
            guard let report = message.report else { return }
            self?.state.withLock { $0.reports[node] = (report, .now) }
        }
    }

    /// See `SecretVault.OtherMembers`.
    @Sendable public func others(ownKeyIDs: [String]) async -> [MemberKeys]? {
        let snapshot = await snapshot(ownKeyIDs: ownKeyIDs)
        guard snapshot.isComplete else { return nil }
        return snapshot.members.sorted { $0.key < $1.key }.map(\.value.usableKeys)
    }

    /// Waits until the snapshot is complete, but no longer than `KeyringMessage.timeout`.
    func snapshot(ownKeyIDs: [String]) async -> Snapshot {
        state.withLock { state in
            // Operators change all files at about the same time, so the reports are probably outdated too.
            if state.ownKeyIDs != ownKeyIDs {
                state.reports = [:]
                state.nextQuery = .now
            }
            state.ownKeyIDs = ownKeyIDs
        }
        let deadline = ContinuousClock.now + KeyringMessage.timeout
        var snapshot = currentSnapshot()
        while !snapshot.isComplete, .now < deadline, (try? await Task.sleep(for: Self.checkInterval)) != nil {
            snapshot = currentSnapshot()
        }
        return snapshot
    }

    /// Also queries the members if a report is missing or old.
    private func currentSnapshot() -> Snapshot {
        guard let membership = cluster.server.status?.membership else { return Snapshot(isComplete: false) }
        let links = cluster.server.links.filter { membership.members.contains($0.node) }
        let running = links.compactMap(runningMember)
        let now = ContinuousClock.now
        let reports = state.withLock { state in
            for hello in running where state.boots.updateValue(hello.boot, forKey: hello.node) != hello.boot {
                state.reports[hello.node] = nil
            }
            return state.reports
        }

        var snapshot = Snapshot()
        let isStarting = now - createdAt < KeyringMessage.timeout && links.contains { $0.state == .down(nil) }
        let hasQuorum = membership.isQuorum { id in id == cluster.identity.node || running.contains { $0.node == id } }
        snapshot.isComplete = hasQuorum && !isStarting
        var needsQuery = false
        for hello in running {
            if let (report, receivedAt) = reports[hello.node] {
                snapshot.members[hello.node] = NodeKeyring(name: cluster.name(of: hello.node), report: report)
                if now - receivedAt > Self.refreshAge { needsQuery = true }
            } else {
                needsQuery = true
                // Releases from before the keyring commands never report.
                if hello.machineVersionMax >= ClusterState.resealSince { snapshot.isComplete = false }
            }
        }
        if needsQuery { query(at: now) }
        return snapshot
    }

    private func runningMember(_ link: LinkStatus) -> Hello? {
        guard case .up(let hello) = link.state, let silence = link.millisecondsSinceContact,
            silence < cluster.configuration.limits.readyMilliseconds
        else { return nil }
        return hello
    }

    private func query(at now: ContinuousClock.Instant) {
        let isDue = state.withLock { state in
            guard state.nextQuery <= now else { return false }
            state.nextQuery = now + KeyringMessage.repeatInterval
            return true
        }
        if isDue { KeyringMessage().broadcast(on: cluster) }
    }
}
