package import ClusterState
import FoundationEssentials
import Logging
package import Orchestration
import Raft
import RaftServer
import SwiftProtobuf
import Synchronization
import Telemetry

/// When the leader last heard of each lease. A value, so that its rules can be tested without a clock.
struct LeaseClock {
    /// After a longer gap between two checks this process was paused, and may have missed heartbeats.
    static let longestGap: Duration = .seconds(1)
    /// After a gap a lease has at least this time left, unless its whole timeout is shorter.
    static let grace: Duration = .seconds(3)

    private var heard: [StateHash: ContinuousClock.Instant] = [:]
    private var lastCheck: (term: Term, time: ContinuousClock.Instant)?
    private var isPaused = false

    mutating func hear(_ lease: StateHash, at now: ContinuousClock.Instant) {
        if heard[lease] != nil { heard[lease] = now }
    }

    /// The time from the last check to the next one counts as a gap.
    mutating func pause() { isPaused = true }

    /// The leases whose timeout has passed. A new leader first gives each one its whole timeout. A gap does not count,
    /// but the time before it does: on a busy leader, a long lease would otherwise never expire.
    mutating func expired(
        among leases: [(id: StateHash, timeout: Duration)], term: Term, at now: ContinuousClock.Instant
    ) -> [StateHash] {
        let known = lastCheck?.term == term ? heard : [:]
        let gap = now - (lastCheck?.time ?? now)
        heard = [:]
        for lease in leases {
            var time = known[lease.id] ?? now
            if isPaused || gap > Self.longestGap { time = min(now, max(time + gap, now + Self.grace - lease.timeout)) }
            heard[lease.id] = time
        }
        lastCheck = (term, now)
        isPaused = false
        return leases.filter { now - heard[$0.id, default: now] >= $0.timeout }.map(\.id)
    }
}

/// Heartbeats travel beside the log. Only the expiry of a lease is logged, by the leader.
package final class LeaseWatch: Sendable {
    private static let interval: Duration = .milliseconds(200)
    private static let holdInterval: Duration = .milliseconds(500)

    private let cluster: any ClusterService
    private let clock = Mutex(LeaseClock())
    private let expiries: Counter
    private let logger: Logger

    init(cluster: any ClusterService, registry: MetricsRegistry, logger: Logger) {
        (self.cluster, self.logger) = (cluster, logger)
        expiries = registry.counter(
            "amas_worker_leases_expired_total",
            help: "Leases that this node, as the leader, ended for lack of a heartbeat.")
    }

    package func renew(_ leases: [StateHash]) {
        if !leases.isEmpty { cluster.broadcast(.heartbeats, leases.flatMap(\.bytes)) }
    }

    /// Renews leases for a worker that does not have them yet, until the task is cancelled or the time has passed.
    @discardableResult
    package func hold(_ leases: [StateHash], for duration: Duration) -> Task<Void, Never> {
        let end = ContinuousClock.now + duration
        return Task {
            while ContinuousClock.now < end, (try? await Task.sleep(for: Self.holdInterval)) != nil { renew(leases) }
        }
    }

    package func listen() {
        cluster.subscribe(.heartbeats) { [weak self] _, bytes in
            let now = ContinuousClock.now
            self?.clock.withLock { clock in
                for start in stride(from: 0, to: bytes.count, by: StateHash.byteCount) {
                    if let lease = StateHash(bytes: bytes[start...].prefix(StateHash.byteCount)) {
                        clock.hear(lease, at: now)
                    }
                }
            }
        }
    }

    package var duty: LeaderDuty {
        LeaderDuty(name: "expire worker leases", wakesOn: { $0.hasLeasedJobs }) { [self] leadership in
            await check(in: leadership.term)
            return cluster.state.hasLeasedJobs ? .sleep(Self.interval) : .idle
        }
    }

    private func check(in term: Term) async {
        let jobs = Array(cluster.state.leasedJobs.map(\.record)) + cluster.state.leasedReplays.map(\.record)
        // A leader without a quorum misses the heartbeats that other nodes receive.
        guard !cluster.isFenced else { return clock.withLock { $0.pause() } }
        let leases = jobs.compactMap { job in
            job.leaseID.map { (id: $0, timeout: Duration.milliseconds(job.lease.timeoutMilliseconds)) }
        }
        var expired = clock.withLock { $0.expired(among: leases, term: term, at: .now) }[...]
        while !expired.isEmpty {
            var command = LeasesExpired()
            command.proposerTerm = term.rawValue
            command.leaseSha256 = expired.prefix(Limits.version1.movesPerEntry).map { Data($0.bytes) }
            expired = expired.dropFirst(command.leaseSha256.count)
            guard
                case .done(let count)? = try? await cluster.propose(
                    .leasesExpired(command), tenant: Cluster.defaultTenant, act: nil)
            else { return }
            expiries.increment(by: Int(count))
            if count > 0 { logger.notice("worker leases expired", metadata: ["count": "\(count)"]) }
        }
    }
}
