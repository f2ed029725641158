import AgentRuntime
package import ClusterState
import Orchestration
import Raft
import Synchronization
import Threads

/// The workers that are asking any node for jobs. Apply decides nothing by it.
package final class WorkerPresence: Sendable {
    package struct Worker: Codable, Hashable, Sendable {
        package var tenant: String
        package var name: String
        package var queues: [String]
        /// Nil if it takes the steps of all agents, or has too many to report.
        var agents: [String]?
        /// These are optional, because nodes of earlier releases do not report them.
        package var version: String?
        var supportsDryReplay: Bool?
        var supportsBacktests: Bool?
        var takesOnlyBacktests: Bool?
        var isProtocolTwo: Bool?
        var supportsConversations: Bool?

        package init(_ claim: JobsClaimed, tenant: String) {
            self.tenant = tenant
            name = claim.worker
            queues = claim.queues
            agents = (1...WorkerPresence.agentsPerWorker).contains(claim.agents.count) ? claim.agents : nil
            version = claim.version.isEmpty ? nil : claim.version
            supportsDryReplay = claim.supportsDryReplay ? true : nil
            supportsBacktests = claim.supportsBacktests ? true : nil
            takesOnlyBacktests = claim.takesOnlyBacktests ? true : nil
            isProtocolTwo = claim.isProtocolTwo
            supportsConversations = claim.supportsConversations
        }

        /// A lease does not name the worker's other agents and queues.
        fileprivate init(holding job: JobView) {
            let lease = job.record.lease
            tenant = job.task.key.tenant
            name = lease.worker
            queues = [job.record.queue]
            version = lease.version.isEmpty ? nil : lease.version
            isProtocolTwo = lease.isProtocolTwo
        }

        fileprivate var identity: Identity { Identity(tenant: tenant, name: name, version: version) }

        /// The worker is assumed to support what it has not reported.
        fileprivate var filter: JobFilter {
            var claim = JobsClaimed()
            claim.agents = agents ?? []
            claim.version = version ?? ""
            claim.takesOnlyBacktests = takesOnlyBacktests ?? false
            claim.isProtocolTwo = isProtocolTwo ?? true
            claim.supportsConversations = supportsConversations ?? true
            return JobFilter(claim)
        }
    }

    fileprivate struct Identity: Hashable {
        let tenant: String
        let name: String
        let version: String?
    }

    private struct State {
        /// The open claims of each worker on this node, or 0 if it has made one since the last report.
        var claims: [Worker: Int] = [:]
        var seen: [Worker: ContinuousClock.Instant] = [:]
        /// Workers that have stopped asking but hold a lease, as those without a free slot do.
        var busy: Set<Worker> = []
        /// When every node has had the time to report to this one.
        var completeAt: ContinuousClock.Instant?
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

    /// A node that has just started knows no workers, so a list waits for the first reports.
    package func waitUntilComplete() async {
        guard let deadline = state.withLock({ $0.completeAt }), deadline > .now else { return }
        try? await Task.sleep(until: deadline)
    }

    /// The jobs that each idle or busy worker can run, by queue.
    package func filters(tenant: String, in clusterState: ClusterState) -> [String: [JobFilter]] {
        let known = state.withLock { $0.busy.union($0.seen.keys) }
        var filters: [String: [JobFilter]] = [:]
        var covered: [Identity: Set<String>] = [:]
        for worker in known { covered[worker.identity, default: []].formUnion(worker.queues) }
        let unknown = Self.leaseHolders(in: clusterState).filter {
            covered[$0.identity]?.isSuperset(of: $0.queues) != true
        }
        for worker in known.union(unknown) where worker.tenant == tenant {
            for queue in worker.queues { filters[queue, default: []].append(worker.filter) }
        }
        return filters
    }

    private static func leaseHolders(in state: ClusterState) -> Set<Worker> {
        Set(state.leasedJobs.map { Worker(holding: $0) })
    }

    /// - Parameter version: empty for any.
    package func serves(
        _ queue: String, agent: String? = nil, version: String = "", withDryReplay: Bool = false, tenant: String
    ) -> Bool {
        workers(tenant: tenant).contains { worker in
            worker.queues.contains(queue) && agent.flatMap { worker.agents?.contains($0) } != false
                && (version.isEmpty || worker.version == version) && worker.takesOnlyBacktests != true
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
        return await withNextReports {
            serves(queue, agent: agent, version: version, withDryReplay: withDryReplay, tenant: tenant)
                || cluster.state.leasedReplays.contains { $0.backtestPlace == nil && isHeld($0) }
                || cluster.state.leasedJobs.contains(where: isHeld)
        }
    }

    /// The same for a worker that can run a backtest.
    package func findsWorker(for backtest: BacktestSpec, version: String, tenant: String) async -> Bool {
        func fits(_ worker: Worker) -> Bool {
            worker.tenant == tenant && worker.queues.contains(backtest.queue)
                && worker.agents?.contains(backtest.agent) != false
                && (version.isEmpty || worker.version == version)
        }
        return await withNextReports {
            let known = state.withLock { $0.busy.union($0.seen.keys) }
            return known.contains { $0.supportsBacktests == true && fits($0) }
                || cluster.state.leasedReplays.contains { $0.backtestPlace != nil && fits(Worker(holding: $0)) }
        }
    }

    private func withNextReports(_ isFound: () -> Bool) async -> Bool {
        let deadline = ContinuousClock.now + Self.interval * 1.25
        repeat {
            if isFound() { return true }
            try? await Task.sleep(for: Self.interval / 8)
        } while ContinuousClock.now < deadline && !Task.isCancelled
        return false
    }

    package func run() async {
        state.withLock { $0.completeAt = .now + Self.interval * 1.25 }
        cluster.subscribe(.workers) { [weak self] _, bytes in
            let workers = (try? AgentJSON.decode([Worker].self, from: bytes)) ?? []
            self?.state.withLock { state in
                for worker in workers where state.seen.count < Self.limit || state.seen[worker] != nil {
                    state.seen[worker] = .now
                }
            }
        }
        while (try? await Task.sleep(untilNextMultipleOf: Self.interval)) != nil {
            forgetSilentWorkers()
            let present = state.withLock { state in
                defer { state.claims = state.claims.filter { $0.value > 0 } }
                return Array(state.claims.keys)
            }
            for start in stride(from: 0, to: present.count, by: Self.workersPerReport) {
                report(Array(present[start...].prefix(Self.workersPerReport)))
            }
        }
    }

    private func forgetSilentWorkers() {
        let hasSilentWorkers = state.withLock { state in
            for (worker, time) in state.seen where ContinuousClock.now - time >= Self.lifetime {
                state.seen[worker] = nil
                if state.busy.count < Self.limit { state.busy.insert(worker) }
            }
            return !state.busy.isEmpty
        }
        guard hasSilentWorkers else { return }
        let holders = Set(Self.leaseHolders(in: cluster.state).map(\.identity))
        state.withLock { state in
            let silentHolders = holders.subtracting(state.seen.keys.map(\.identity))
            state.busy = state.busy.filter { silentHolders.contains($0.identity) }
        }
    }

    private func report(_ workers: [Worker]) {
        if let bytes = try? AgentJSON.encode(workers) { cluster.broadcast(.workers, bytes) }
    }
}
