import AgentRuntime
package import ClusterState
import Orchestration
import Raft
import Synchronization

/// The workers that are asking any node for jobs. Apply decides nothing by it.
package final class WorkerPresence: Sendable {
    package struct Worker: Codable, Hashable, Sendable {
        package var tenant: String
        package var name: String
        package var queues: [String]
        /// Nil if it takes the steps of all agents, or has too many to report.
        var agents: [String]?
        /// These two are optional, because nodes of earlier releases do not report them.
        package var version: String?
        var supportsDryReplay: Bool?

        package init(_ claim: JobsClaimed, tenant: String) {
            self.tenant = tenant
            name = claim.worker
            queues = claim.queues
            agents = (1...WorkerPresence.agentsPerWorker).contains(claim.agents.count) ? claim.agents : nil
            version = claim.version.isEmpty ? nil : claim.version
            supportsDryReplay = claim.supportsDryReplay ? true : nil
        }
    }

    private struct State {
        /// The open claims of each worker on this node, or 0 if it has made one since the last report.
        var claims: [Worker: Int] = [:]
        var seen: [Worker: ContinuousClock.Instant] = [:]
    }

    private static let interval: Duration = .seconds(1)
    private static let lifetime: Duration = .seconds(3)
    private static let workersPerReport: Int = 64
    private static let agentsPerWorker: Int = 32
    private static let limit: Int = 20_000

    private let state = Mutex(State())
    private let cluster: any ClusterService

    init(cluster: any ClusterService) { self.cluster = cluster }

    package func claimBegins(_ worker: Worker) {
        let isNew = state.withLock { state in
            state.claims[worker, default: 0] += 1
            return state.seen[worker] == nil
        }
        if isNew { report([worker]) }
    }

    package func claimEnds(_ worker: Worker) { state.withLock { $0.claims[worker, default: 0] -= 1 } }

    package func workers(tenant: String) -> [Worker] { state.withLock { $0.seen.keys.filter { $0.tenant == tenant } } }

    /// - Parameter version: empty for any.
    package func serves(
        _ queue: String, agent: String? = nil, version: String = "", withDryReplay: Bool = false, tenant: String
    ) -> Bool {
        workers(tenant: tenant).contains { worker in
            worker.queues.contains(queue) && agent.flatMap { worker.agents?.contains($0) } != false
                && (version.isEmpty || worker.version == version)
                && (!withDryReplay || worker.supportsDryReplay == true)
        }
    }

    /// Whether a worker of this version asks for jobs or holds a lease. Before it returns false, it waits for the next
    /// reports of the other nodes: the worker or this node may have just started.
    package func findsWorker(
        of queue: String, agent: String? = nil, version: String, withDryReplay: Bool = false, tenant: String
    ) async -> Bool {
        func isHeld(_ job: JobView) -> Bool {
            job.task.key.tenant == tenant && job.record.queue == queue && job.record.lease.version == version
                && (!withDryReplay || job.record.lease.supportsDryReplay)
        }
        let deadline = ContinuousClock.now + Self.interval * 1.25
        repeat {
            if serves(queue, agent: agent, version: version, withDryReplay: withDryReplay, tenant: tenant)
                || cluster.state.leasedReplays.contains(where: isHeld)
                || cluster.state.leasedJobs.contains(where: isHeld)
            {
                return true
            }
            try? await Task.sleep(for: Self.interval / 8)
        } while ContinuousClock.now < deadline && !Task.isCancelled
        return false
    }

    package func run() async {
        cluster.subscribe(.workers) { [weak self] _, bytes in
            let workers = (try? AgentJSON.decode([Worker].self, from: bytes)) ?? []
            self?.state.withLock { state in
                for worker in workers where state.seen.count < Self.limit || state.seen[worker] != nil {
                    state.seen[worker] = .now
                }
            }
        }
        while (try? await Task.sleep(for: Self.interval)) != nil {
            let present = state.withLock { state in
                defer { state.claims = state.claims.filter { $0.value > 0 } }
                state.seen = state.seen.filter { .now - $0.value < Self.lifetime }
                return Array(state.claims.keys)
            }
            for start in stride(from: 0, to: present.count, by: Self.workersPerReport) {
                report(Array(present[start...].prefix(Self.workersPerReport)))
            }
        }
    }

    private func report(_ workers: [Worker]) {
        if let bytes = try? AgentJSON.encode(workers) { cluster.broadcast(.workers, bytes) }
    }
}
