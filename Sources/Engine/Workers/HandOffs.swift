package import ClusterState
import FoundationEssentials
import Orchestration
import Raft
import RaftServer
import SwiftProtobuf
import Synchronization

/// Offers the claims that wait on this node to all nodes, and releases a step that arrives after its claim has ended.
package final class HandOffs: Sendable {
    /// If this node dies, a step that was just handed to it waits for the lease to expire.
    private static let longestLeaseMilliseconds: UInt32 = 10_000
    /// An offer ends this long before its claim, so that a step on its way still finds the claim.
    private static let margin = Duration.milliseconds(300)
    private static let noticeBytes = 8 << 10
    private static let rememberedOffers = 4_096
    /// The low bits of an offer's number are random, and the others are a log index.
    private static let randomBits = 16

    private struct Withdrawn {
        var recent: Set<StateHash> = []
        var older: Set<StateHash> = []
    }

    private let withdrawn = Mutex(Withdrawn())
    private let cluster: any ClusterService

    init(cluster: any ClusterService) { self.cluster = cluster }

    /// Returns nil for a claim that cannot be offered. An offer whose lease the worker does not get must be withdrawn.
    package func offer(
        _ claim: JobsClaimed, lease: StateHash, tenant: String, until deadline: ContinuousClock.Instant
    ) -> ClaimNotice? {
        let milliseconds = (deadline - .now - Self.margin) / .milliseconds(1)
        guard milliseconds >= 1, claim.queues.count == 1, claim.timeoutMilliseconds <= Self.longestLeaseMilliseconds
        else { return nil }
        var notice = ClaimNotice()
        notice.tenant = tenant
        notice.milliseconds = UInt32(milliseconds)
        notice.claim = claim
        notice.claim.leaseSha256 = [Data(lease.bytes)]
        notice.claim.offer.number =
            cluster.state.index.rawValue << Self.randomBits | UInt64.random(in: 0..<(1 << Self.randomBits))
        notice.claim.offer.nodeID = cluster.identity.node.rawValue
        notice.claim.offer.bootID = cluster.identity.boot.rawValue
        return broadcast(notice) ? notice : nil
    }

    package func withdraw(_ offer: ClaimNotice, lease: StateHash) {
        var notice = offer
        notice.milliseconds = 0
        _ = broadcast(notice)
        withdraw(lease: lease)
    }

    /// For a lease that no worker will get. Its claim may be applied later.
    package func withdraw(lease: StateHash) {
        let isNew = withdrawn.withLock { withdrawn in
            if withdrawn.recent.count >= Self.rememberedOffers { withdrawn = Withdrawn(older: withdrawn.recent) }
            return withdrawn.recent.insert(lease).inserted
        }
        if isNew { releaseIfWithdrawn(lease) }
    }

    /// A release is not a failure of the step. If it is not committed, the lease expires.
    func releaseIfWithdrawn(_ lease: StateHash) {
        guard withdrawn.withLock({ $0.recent.contains(lease) || $0.older.contains(lease) }),
            let job = cluster.state.job(leased: lease)
        else { return }
        Task { [cluster] in
            var command = JobReported()
            command.leaseSha256 = Data(lease.bytes)
            command.report = await WorkerOutcome.release.report(on: job, in: cluster.state, wallTime: 0)
            _ = try? await cluster.commit(.jobReported(command), tenant: job.task.key.tenant)
        }
    }

    private func broadcast(_ notice: ClaimNotice) -> Bool {
        guard let bytes: [UInt8] = try? notice.serializedBytes(), bytes.count <= Self.noticeBytes else { return false }
        cluster.broadcast(.claims, bytes)
        return true
    }
}
