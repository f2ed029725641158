import Access
import AgentRuntime
import Automation
import Cache
import ClusterState
import Egress
import HTTPTypes
import Logging
import MCP
import Orchestration
import Providers
import Raft
import RaftServer
import Storage
import Telemetry

/// What the routes work with. Each route's handler is an extension in a file of its own.
struct Handlers: Sendable {
    let cluster: any ClusterService
    let accounts: AccessControl
    let trail: AuditTrail
    /// Nil: the roles alone decide.
    let policy: PolicyGate?
    /// Nil: the node has no PostgreSQL.
    let auditStore: (any AuditStore)?
    /// Nil: the node has no PostgreSQL.
    let store: (any TaskStore)?
    /// Nil: the node has no PostgreSQL.
    let history: StoredHistory?
    let cache: TieredCache?
    let files: FileStore?
    let automation: Automation?
    let allowsSecretFiles: Bool
    let catalog: AgentCatalog
    let learner: Learner
    let sizes: TargetSizes
    let workspace: Workspace
    /// Judges the targets of tasks before they are accepted.
    let egress: @Sendable () -> EgressPolicy
    let router: ProviderRouter
    /// Providers that could be configured.
    let catalogue: [CatalogueProvider]
    let components: @Sendable () -> [ComponentHealth]
    let registry: MetricsRegistry
    /// Nil: the node records none.
    let spans: SpanBuffer?
    let limits: APILimits
    let metrics: APIMetrics
    let condition: ServerCondition
    let progress: ProgressBoard
    let workers: WorkerPresence
    /// Nil: the node has no MCP client.
    let mcp: MCPServers?
    let submissions: SubmissionGate
    let waits: Waits
    /// Clients of event streams, while nothing happens.
    let streamWaits: Waits
    let sockets: SocketGate
    let version: String
    let clock: @Sendable () -> WallTime
    let logger: Logger

    // MARK: What many routes need

    func key(_ call: Call) throws(Problem) -> TaskKey {
        guard let key = TaskKey(tenant: call.caller.tenant, id: call.parameters[0]) else { throw notFound }
        return key
    }

    var archive: ArchivedTasks? {
        guard let cache, let store else { return nil }
        return ArchivedTasks(cache: cache, store: store, version: version)
    }

    var notFound: Problem { Problem(.notFound, "task not found") }

    /// The state, as fresh as the caller wants it.
    func state(for call: Call) async throws(Problem) -> ClusterState {
        let consistency = try call.consistency()
        let state: ClusterState
        do throws(RequestError) {
            state = try await cluster.read(consistency)
        } catch {
            throw Problem(read: error)
        }
        // The read has asked the leader for all that any client can have seen; older than this it cannot be.
        if case .session(let seen) = consistency, seen > state.revision {
            throw .badRequest("X-Amas-Index", "is ahead of this cluster's log; it was not issued by this cluster")
        }
        return state
    }

    /// The state for an answer about one task. That a task has ended, or has left the live state, is told as the
    /// cluster has it now: it may have been run again a moment ago by way of another node, and whoever polls until the
    /// end would take the last run's for the new one's. Who names what was seen last has that at least, and needs no
    /// quorum for it.
    ///
    /// - Parameter waits: the answer is given when the task ends.
    func state(
        for call: Call, about key: TaskKey, waits: Bool = false
    ) async throws(Problem) -> (state: ClusterState, isStrong: Bool) {
        let state = try await state(for: call)
        switch try call.consistency() {
        case .strong: return (state, true)
        case .stale: return (state, false)
        case .session(let seen):
            let tellsOfEnd = waits || state.task(key)?.status.isTerminal ?? true
            return seen == .zero && tellsOfEnd ? (try await newest(), true) : (state, false)
        }
    }

    /// A document, from the live state or from PostgreSQL. Says "there is none" only when both have been asked, the
    /// live state by a strong read.
    func document(_ key: TaskKey, _ seen: ClusterState, isStrong: Bool) async throws(Problem) -> StoredTask {
        if let document = try await live(key, seen) { return document }
        let first = await stored(key)
        if case .success(let document?) = first { return document }
        if !isStrong {
            let fresh: ClusterState
            do throws(RequestError) {
                fresh = try await cluster.read(.strong)
            } catch {
                throw Problem(read: error)
            }
            if let document = try await live(key, fresh) { return document }
        }
        // Since the first look the task may have come, gone to PostgreSQL, and left the live state.
        let second = isStrong ? first : await stored(key)
        guard let document = try second.get() else {
            throw cluster.state.isDeleted(key) ? Problem(.notFound, "the task was deleted") : notFound
        }
        return document
    }

    /// What PostgreSQL has. Without one nothing ever leaves the live state, so there is nothing else to find.
    func stored(_ key: TaskKey) async -> Result<StoredTask?, Problem> {
        guard let store, let identity = ClusterIdentity(cluster.state), !cluster.state.isDeleted(key) else {
            return .success(nil)
        }
        do throws(StorageError) {
            return .success(try await store.task(key, of: identity).flatMap { $0.isExpired(in: cluster.state) ? nil : $0 })
        } catch {
            logger.debug("task store query failed", metadata: ["error": "\(error)"])
            return .failure(Problem(error))
        }
    }

    /// Nil for a task that is not in the state, or has left it since.
    func live(_ key: TaskKey, _ state: ClusterState) async throws(Problem) -> StoredTask? {
        guard let view = state.task(key) else { return nil }
        let read = await state.reading { state in
            Result { () throws(PayloadError) in try StoredTask(view, in: state) }
        }
        do throws(PayloadError) {
            return try read.get()
        } catch .gone {
            return cluster.state.revision > state.revision ? try await live(key, cluster.state) : nil
        } catch {
            throw Problem(error)
        }
    }

    /// All that was acknowledged, by anybody, before the call.
    func newest() async throws(Problem) -> ClusterState { try await cluster.newest() }

    func answer(_ document: StoredTask, _ state: ClusterState, status: Int = 200) -> Answer {
        var answer = Answer.json(document.encoded(), status: status)
        answer.headers[.eTag] = document.entityTag
        answer.headers[.amasIndex] = state.revision.position
        return answer
    }

    /// Waits for the end of a task as `Prefer: wait` asks. Returns whether the preference was followed. Callers keep no
    /// state meanwhile: it would keep what the cluster's has let go of since.
    func waitUntilTerminal(_ key: TaskKey, seconds: UInt64) async -> Bool {
        await waits.run(limit: limits.waiters) { [cluster] in
            _ = await cluster.waitForTask(key, milliseconds: seconds * 1000) { $0?.status.isTerminal ?? true }
        } != nil
    }

    func idempotency(_ call: Call) throws(Problem) -> IdempotencyKey? {
        guard let key = try call.idempotencyKey(limits: limits) else { return nil }
        return IdempotencyKey(key, of: call)
    }

    /// Where it is not known whether a command took effect, because this node was halted for a while or was given up by the
    /// others, one that carries an idempotency key is asked once more, here instead of by the client: the second answer is
    /// the first one's, whichever that was.
    func propose(_ body: Command.OneOf_Body, _ call: Call) async throws(Problem) -> Decision {
        var outcome = await ask(body, call)
        // That the cluster does not take the second one says nothing of the first.
        if outcome.isUnknown, try idempotency(call) != nil, case .outcome(let second) = await ask(body, call) {
            outcome = .outcome(second)
        }
        switch try outcome.known() {
        case .task(let key, let revision): return .accepted(Accepted(key: key, revision: revision, isReplayed: false))
        case .replayed(let key, let revision):
            metrics.idempotencyReplays.increment()
            return .accepted(Accepted(key: key, revision: revision, isReplayed: true))
        case .rejected(let rejection): return .rejected(rejection)
        case .done: throw Problem(.internal)
        }
    }

    private func ask(_ body: Command.OneOf_Body, _ call: Call) async -> Answered {
        do throws(RequestError) {
            return .outcome(try await propose(body, for: call))
        } catch {
            if case .overloaded = error {
                metrics.refusals.with(SubmissionGate.Refusal.backlog.rawValue).increment()
                submissions.noteCongestion()
            }
            return .error(error)
        }
    }

    private enum Answered {
        case outcome(Outcome)
        case error(RequestError)

        /// It may have taken effect, and asking again may tell.
        var isUnknown: Bool {
            switch self {
            case .error(.timedOut), .outcome(.rejected(.sessionEnded)), .outcome(.rejected(.outcomeForgotten)): true
            case .outcome, .error(.noQuorum), .error(.cutOff), .error(.overloaded), .error(.diskFull),
                .error(.tooLarge), .error(.stopped), .error(.cancelled):
                false
            }
        }

        func known() throws(Problem) -> Outcome {
            switch self {
            case .outcome(let outcome): return outcome
            case .error(let error): throw Problem(write: error)
            }
        }
    }

    enum Decision {
        case accepted(Accepted)
        case rejected(Rejection)
    }

    /// What the client is told of a refusal.
    func refusal(_ rejection: Rejection) -> Problem {
        metrics.count(rejection)
        return Problem(rejection)
    }

    /// What a write did: the task, and the revision that the first request gave it.
    struct Accepted {
        var key: TaskKey
        var revision: Revision
        var isReplayed: Bool
    }
}

extension APIMetrics {
    fileprivate func count(_ rejection: Rejection) {
        switch rejection {
        case .overloaded: refusals.with("budget").increment()
        case .idempotencyTableFull: refusals.with("idempotency_table").increment()
        case .windowExceeded: refusals.with("window").increment()
        case .malformed, .noCluster, .clusterExists, .invalid, .tooLarge, .idempotencyConflict, .unknownTask,
            .unknownNode,
            .unknownIncarnation, .unknownDependency, .unknownStep, .alreadyExists, .evicted, .wrongState,
            .stepAlreadyCompleted, .fenced, .stale, .sessionEnded, .outcomeForgotten, .notAllNodesReady,
            .changeInFlight,
            .noVoterLeft, .tooManyVoters, .notApproved, .noAttemptsLeft, .unknownAgent, .tooManyAgents,
            .noDeadLetter, .unknownUser, .unknownCredential,
            .lastAdministrator, .tooMany, .repeated:
            break
        }
    }
}
