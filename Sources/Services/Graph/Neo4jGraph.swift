import Bolt
import Logging
import Storage
import Synchronization
import Telemetry

/// The copy of the graph in Neo4j: keeps it current, and runs a query on it only when its response would be right.
final class Neo4jGraph: Sendable {
    private struct State {
        var status = GraphStatus(state: .connecting)
        /// A position that the graph lacked, and when it was first seen.
        var missing: (position: Position, since: ContinuousClock.Instant)?
        var cooldownEnd = ContinuousClock.now
        var runningQueries = 0
    }

    private let projector: GraphProjector
    private let state = Mutex(State())
    private var limits: GraphLimits { projector.limits }
    private var metrics: GraphMetrics { projector.metrics }

    init(_ projector: GraphProjector) {
        self.projector = projector
        metrics.record(status)
    }

    var status: GraphStatus { state.withLock { $0.status } }

    // MARK: Projection

    func synchronize(as role: GraphService.Role, _ progress: inout GraphService.Progress) async -> Duration {
        var isDue = progress.nextProbe <= .now
        if !isDue, role.isLeader, let synchronized = progress.synchronized {
            let source = try? await projector.feed.state(of: role.cluster)
            isDue = source?.position != synchronized || source?.build == nil
        }
        if isDue {
            let outcome = await step(role)
            progress.synchronized = outcome.complete
            progress.nextProbe = outcome.hasBacklog ? .now : .now + limits.probeInterval
        }
        let untilProbe = max(.zero, ContinuousClock.now.duration(to: progress.nextProbe))
        // The change feed is in PostgreSQL, where any node can also request a rebuild.
        return role.isLeader && progress.synchronized != nil ? min(limits.pollInterval, untilProbe) : untilProbe
    }

    func closeIdleConnections() { projector.client.closeIdleConnections() }

    /// Checks the graph and updates the status. The leader also writes one transaction.
    @discardableResult
    func step(_ role: GraphService.Role) async -> (complete: Position?, hasBacklog: Bool) {
        do {
            var cursor = try await GraphCursor.read(from: projector.client, timeout: limits.probeTimeout)
            if let owner = cursor?.cluster.clusterID, owner != role.cluster.clusterID {
                report(.refused, "the graph belongs to cluster \(owner); set neo4j.database to another database")
                return (nil, false)
            }
            let source = try await projector.feed.state(of: role.cluster)
            var isValid = cursor?.continues(source, of: role.cluster) == true
            if role.isLeader {
                cursor = try await projector.advance(cursor, toward: source, of: role.cluster)
                isValid = true
            }
            let complete = isValid ? cursor?.complete : nil
            let isCurrent = complete.map { $0 >= source.position } ?? false
            state.withLock { state in
                if let missing = state.missing, let complete, complete >= missing.position { state.missing = nil }
                state.missing = isCurrent ? nil : state.missing ?? (source.position, .now)
            }
            report(isCurrent ? .current : complete == nil ? .rebuilding : .behind)
            return (complete, role.isLeader && !isCurrent)
        } catch {
            guard !Task.isCancelled else { return (nil, false) }
            switch StorageError(postgres: error) {
            case .notMigrated?: report(.connecting, "waiting for the schema migration of PostgreSQL")
            case let storage:
                metrics.errors.increment()
                report(.unavailable, storage.map { "PostgreSQL: \($0)" } ?? "Neo4j: \(error)")
            }
            return (nil, false)
        }
    }

    private func report(_ new: GraphStatus.State, _ detail: String? = nil) {
        let (old, status) = state.withLock { state in
            let lag = state.missing.map { $0.since.duration(to: .now) / .milliseconds(1) } ?? 0
            let old = state.status
            state.status = GraphStatus(state: new, detail: detail, lagSeconds: lag.rounded() / 1_000)
            return (old, state.status)
        }
        metrics.record(status)
        let isFollowing = [old.state, new].allSatisfy { $0 == .current || $0 == .behind }
        guard !isFollowing, (old.state, old.detail) != (new, detail) else { return }
        var metadata: Logger.Metadata = ["state": "\(new.rawValue)"]
        metadata["reason"] = detail.map { "\($0)" }
        let isFault = new == .unavailable || new == .refused
        projector.logger.log(level: isFault ? .warning : .notice, "graph state changed", metadata: metadata)
    }

    // MARK: Queries

    private struct Declined: Error {
        let reason: GraphMetrics.Fallback
    }

    /// Nil if PostgreSQL must respond.
    func result(of request: GraphRequest, cluster: ClusterIdentity) async -> GraphResult? {
        do {
            try admitQuery()
            defer { state.withLock { $0.runningQueries -= 1 } }
            let (client, deadline) = (projector.client, ContinuousClock.now + limits.neo4jTimeout)
            let build = try await awaitCurrentBuild(of: cluster, until: deadline)
            let reader = GraphReader(request: request, limits: limits) { read in
                try await client.run(read.cypherStatement, timeout: deadline - .now).map(Row.init)
            }
            let result = try await reader.result()
            // A rebuild or a wipe may have started during the query.
            guard try await GraphCursor.read(from: client, timeout: deadline - .now)?.build == build else {
                throw Declined(reason: .rebuilding)
            }
            return result
        } catch let declined as Declined {
            metrics.recordFallback(declined.reason)
        } catch is GraphError {
            // PostgreSQL confirms that the task does not exist.
        } catch {
            metrics.errors.increment()
            metrics.recordFallback(.unavailable)
            state.withLock { $0.cooldownEnd = .now + limits.cooldown }
            let reason = StorageError(postgres: error).map { "PostgreSQL: \($0)" } ?? "\(error)"
            projector.logger.warning("graph query failed on Neo4j; using PostgreSQL", metadata: ["reason": "\(reason)"])
        }
        return nil
    }

    private func admitQuery() throws {
        try state.withLock { state in
            switch state.status.state {
            case .current, .behind: break
            case .rebuilding: throw Declined(reason: .rebuilding)
            case .disabled, .connecting, .unavailable, .refused: throw Declined(reason: .unavailable)
            }
            guard state.cooldownEnd <= .now else { throw Declined(reason: .unavailable) }
            guard state.status.lagSeconds <= limits.probeInterval / .seconds(1) else { throw Declined(reason: .behind) }
            guard state.runningQueries < limits.concurrentNeo4jQueries else { throw Declined(reason: .busy) }
            state.runningQueries += 1
        }
    }

    /// Waits briefly until the graph has everything that PostgreSQL had when the query arrived.
    private func awaitCurrentBuild(of cluster: ClusterIdentity, until deadline: ContinuousClock.Instant) async throws
        -> Int64
    {
        let end = ContinuousClock.now + limits.catchUpTimeout
        var required: Position?
        while true {
            let cursor = try await GraphCursor.read(from: projector.client, timeout: deadline - .now)
            let source = try await projector.feed.state(of: cluster)
            guard let cursor, cursor.continues(source, of: cluster), cursor.complete != nil else {
                throw Declined(reason: .rebuilding)
            }
            if cursor.includes(required ?? source.position) { return cursor.build }
            required = required ?? source.position
            guard .now < end else { throw Declined(reason: .behind) }
            try await Task.sleep(for: limits.pollInterval / 2)
        }
    }
}
