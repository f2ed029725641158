import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import NIOCore
import Orchestration
import Synchronization
import Telemetry
import TextEncoding

/// Decides who may listen to this node, over a WebSocket or to an event stream, and counts those who do.
final class SocketGate: Sendable {
    static let paths = ["/api/v1/ws", "/ws"]

    /// Who wants a WebSocket.
    enum Applicant: Sendable {
        case known(Principal)
        /// Browsers cannot send a header. Who has the ticket is the log's to say: it is good for one socket.
        case bearer(ticket: String)
        /// A credential that this node does not know, or not yet.
        case unknown
    }

    /// What becomes of a request for a WebSocket.
    enum Admission {
        case applicant(Applicant)
        /// There is no room, whoever it is: answered without further work.
        case refused(Problem)
        /// The router says what is wrong with it.
        case declined
    }

    private let access: any AccessPolicy
    private let accounts: AccessControl
    private let trail: AuditTrail
    private let policy: PolicyGate?
    private let origins: CrossOrigin
    private let cluster: any ClusterService
    private let condition: ServerCondition
    private let metrics: EventMetrics
    private let limits: APILimits
    private let clients: Mutex<EventClients>

    init(
        access: any AccessPolicy, accounts: AccessControl, trail: AuditTrail, policy: PolicyGate?, origins: CrossOrigin,
        cluster: any ClusterService, condition: ServerCondition, metrics: EventMetrics, limits: APILimits
    ) {
        self.access = access
        self.accounts = accounts
        self.trail = trail
        self.policy = policy
        self.origins = origins
        self.cluster = cluster
        self.condition = condition
        self.metrics = metrics
        self.limits = limits
        clients = Mutex(EventClients(limits: limits, now: Self.milliseconds))
    }

    private static var milliseconds: Int64 { Int64(NIODeadline.now().uptimeNanoseconds / 1_000_000) }

    func admit(_ head: HTTPRequest, from origin: Origin) -> Admission {
        guard Self.isHandshake(head) else { return .declined }
        do throws(Problem) {
            try arrive()
        } catch {
            return .refused(error)
        }
        if case .success(let applicant) = judge(head, origin) { return .applicant(applicant) }
        guard case .failure(.invalid) = access.authenticate(head.headerFields[.authorization], from: origin) else {
            return .declined
        }
        return .applicant(.unknown)
    }

    /// Whether the client of an open socket may still do all that it could at first.
    func upholds(_ principal: Principal) -> Bool {
        access.current(principal).map {
            principal.permissions.isSubset(of: $0.permissions) && principal.scope == $0.scope
        } ?? false
    }

    /// Who the client of an open socket is by a newer credential: the same user, who may do as much as before.
    func renew(_ principal: Principal, with token: String, from origin: Origin) -> Result<Principal, Problem> {
        switch access.authenticate("Bearer \(token)", from: origin) {
        case .success(let newer):
            guard newer.name == principal.name, newer.tenant == principal.tenant,
                principal.permissions.isSubset(of: newer.permissions)
            else {
                noteRefusal("socket.refresh", on: "", by: newer, from: origin)
                return .failure(Problem(.forbidden, "the token belongs to another user or has fewer permissions"))
            }
            // What the policy has taken from the first credential the second does not give back.
            var renewed = newer
            renewed.permissions = principal.permissions
            return .success(renewed)
        case .failure(let refusal):
            noteRefusal("socket.refresh", on: "", by: principal, from: origin)
            return .failure(Problem(refusal))
        }
    }

    /// Whether more than a look into the state tells what a caller may hear.
    var asksPolicy: Bool { policy != nil }

    /// Nil: the client hears of everybody's tasks.
    func visibility(for principal: Principal, at address: String) -> TaskVisibility? {
        let objects = ObjectAuthorizer(policy: policy?.agent) { [policy] in policy?.count($0) }
        return TaskVisibility(objects, for: principal, at: address)
    }

    /// The applicant, with what the policy leaves of the channels. Nil for a ticket that is no good, and for a caller
    /// to whom nothing is left, or nobody knows what.
    func identify(_ applicant: Applicant, _ head: HTTPRequest, from origin: Origin) async -> Principal? {
        let known: Principal?
        switch applicant {
        case .known(let principal): known = principal
        case .bearer(let ticket): known = await redeem(ticket, from: origin)
        case .unknown:
            _ = try? await cluster.read(.strong)
            guard case .success(.known(let principal)) = judge(head, origin) else { return nil }
            known = principal
        }
        guard var principal = known, let policy else { return known }
        let path = String((head.path ?? "").prefix { $0 != "?" })
        let left = try? await policy.permissions(
            Permission.forEvents, leftTo: principal,
            in: .init(address: origin.address, method: head.method.rawValue, path: path))
        principal.permissions.subtract(Set(Permission.forEvents).subtracting(left ?? []))
        return Self.maySubscribe(principal) ? principal : nil
    }

    /// Nil for a ticket that was used, is too old, or never was.
    private func redeem(_ ticket: String, from origin: Origin) async -> Principal? {
        do throws(AccessFailure) {
            let principal = try await accounts.redeemTicket(ticket, from: origin)
            return Self.maySubscribe(principal) && !condition.isDraining ? principal : nil
        } catch {
            if case .refused = error { noteRefusal("socket.open", on: "", by: nil, from: origin) }
            return nil
        }
    }

    func noteRefusal(_ action: String, on resource: String, by principal: Principal?, from origin: Origin) {
        var act = Act(action, on: resource, by: principal, from: origin)
        act.resultCode = .refused
        trail.note(act, tenant: principal?.tenant ?? Cluster.defaultTenant)
    }

    func isSocketPath(_ head: HTTPRequest) -> Bool {
        let path = (head.path ?? "").prefix { $0 != "?" }
        return Self.paths.contains { $0 == path }
    }

    // MARK: Places

    /// A place among those who listen to this node. Free again once nobody holds it.
    final class Place: Sendable {
        private let gate: SocketGate
        private let caller: String?
        private let tokenCreator: String?
        private let user: String?
        private let gauge: Gauge?

        fileprivate init(_ gate: SocketGate, _ caller: String?, tokenCreator: String?, user: String?, _ gauge: Gauge?) {
            self.gate = gate
            self.caller = caller
            self.tokenCreator = tokenCreator
            self.user = user
            self.gauge = gauge
            gauge?.add(1)
        }

        deinit {
            gate.clients.withLock { $0.leave(caller, tokenCreator: tokenCreator, user: user) }
            gauge?.add(-1)
        }
    }

    /// For a client that gets events as the answer to a request.
    func openStream(for principal: Principal) throws(Problem) -> Place {
        guard cluster.hasRecovered else { throw Problem(.notReady, "the log is being replayed") }
        if condition.isDraining { throw Problem(.notReady, "the node is draining") }
        try arrive()
        return try enter(principal, countedBy: metrics.eventStreams)
    }

    func enter(_ principal: Principal, countedBy gauge: Gauge? = nil) throws(Problem) -> Place {
        // Callers are told apart as for the limits of their requests.
        let caller = RateKey.caller(principal, at: "")
        let limit = principal.conversationToken.map {
            Int(cluster.state.conversationToken($0)?.spec.limits.connections ?? 0)
        }
        let token: (creator: String, limit: Int)? = limit.map { (principal.name, $0) }
        let user = token == nil && caller != nil ? principal.name : nil
        if let refusal = clients.withLock({ $0.enter(caller, token: token, user: user) }) {
            var problem = problem(refusal)
            if let limit, refusal == .callerFull {
                problem.detail = "the conversation token already has \(limit) connections"
            }
            throw problem
        }
        return Place(self, caller, tokenCreator: token?.creator, user: user, gauge)
    }

    private func arrive() throws(Problem) {
        if let refusal = clients.withLock({ $0.arrive(at: Self.milliseconds) }) { throw problem(refusal) }
    }

    private func problem(_ refusal: EventClients.Refusal) -> Problem {
        metrics.refusals.with("sockets").increment()
        var problem: Problem
        switch refusal {
        case .tooFast:
            problem = Problem(.overloaded, "too many concurrent WebSocket handshakes on this node")
            // Who is turned away together must not come back together.
            problem.retryAfterSeconds = .random(in: 1...limits.returnSeconds)
        case .nodeFull:
            problem = Problem(.overloaded, "this node has reached its limit of \(limits.sockets) listening clients")
        case .callerFull:
            problem = Problem(
                .rateLimited,
                "you have reached the limit of \(limits.socketsPerUser) listening clients per user on this node")
            problem.retryAfterSeconds = UInt64(limits.heartbeatSeconds)
        }
        return problem
    }

    /// Why a request for a WebSocket was not granted.
    func refusal(_ head: HTTPRequest, from origin: Origin) -> Problem {
        guard Self.isHandshake(head) else {
            var problem = Problem(.upgradeRequired, "connect with a WebSocket client, version 13")
            problem.headers[.upgrade] = "websocket"
            problem.headers[.connection] = "Upgrade"
            problem.headers[.secWebSocketVersion] = "13"
            return problem
        }
        switch judge(head, origin) {
        case .success: return Problem(.badRequest, "a WebSocket handshake must have no body and must not be pipelined")
        case .failure(let problem): return problem
        }
    }

    private func judge(_ head: HTTPRequest, _ origin: Origin) -> Result<Applicant, Problem> {
        let applicant: Applicant
        // What a browser sends by itself, once somebody has read the contract with it, is no answer to who is calling.
        if head.headerFields[.authorization]?.isBasicAuthorization ?? true, let ticket = ticket(head) {
            applicant = .bearer(ticket: ticket)
        } else {
            switch access.authenticate(head.headerFields[.authorization], from: origin) {
            case .success(let principal): applicant = .known(principal)
            case .failure(let refusal): return .failure(Problem(refusal))
            }
        }
        if case .known(let principal) = applicant, !Self.maySubscribe(principal) {
            return .failure(Problem(.forbidden))
        }
        guard origins.mayConnect(origin: head.headerFields[.origin], host: head.authority) else {
            return .failure(Problem(.forbidden, "this origin is not allowed"))
        }
        // What is replayed is no news, and no offset can be judged before it has been.
        guard cluster.hasRecovered else { return .failure(Problem(.notReady, "the log is being replayed")) }
        if condition.isDraining { return .failure(Problem(.notReady, "the node is draining")) }
        return .success(applicant)
    }

    private static func maySubscribe(_ principal: Principal) -> Bool {
        Permission.forEvents.contains { principal.may($0) }
    }

    private func ticket(_ head: HTTPRequest) -> String? {
        let query = (head.path ?? "").drop { $0 != "?" }.dropFirst()
        return (try? QueryItems(parsing: query, limit: limits.queryItems))?["ticket"]
    }

    /// RFC 6455 §4.2.1.
    private static func isHandshake(_ head: HTTPRequest) -> Bool {
        let fields = head.headerFields
        guard head.method == .get, fields[.secWebSocketVersion] == "13",
            fields[.upgrade]?.lowercased() == "websocket", let key = fields[.secWebSocketKey], key.utf8.count == 24
        else { return false }
        return (fields[.connection] ?? "").split(separator: ",").contains { $0.trimmed.lowercased() == "upgrade" }
    }
}
