package import Access
package import HTTPTypes
import NIOCore
import Orchestration
import Raft
import RaftServer
import Synchronization

/// Limits what callers may ask of the cluster. Nodes tell each other beside the log what they have let in: within
/// `interval`, and within `haste` what is much for a caller.
package final class RateLimiter: Sendable {
    private static let interval = TimeAmount.milliseconds(250)
    private static let haste = TimeAmount.milliseconds(20)
    /// In one message.
    private static let callersPerReport = 1_024

    private struct State {
        var table: RateTable
        /// When the next report is due, if one is.
        var reportAt: NIODeadline?
    }

    private let state: Mutex<State>
    private let cluster: any ClusterService
    private let loop: any EventLoop

    /// - Parameter loop: sends the reports.
    init(_ limits: RateLimits, capacity: Int, cluster: any ClusterService, loop: any EventLoop) {
        state = Mutex(State(table: RateTable(limits: limits, capacity: capacity)))
        self.cluster = cluster
        self.loop = loop
    }

    package func start() {
        cluster.subscribe(.admissions) { [weak self] node, bytes in
            guard let self, node != cluster.identity.node else { return }
            let reports = RateReport.decode(bytes)
            state.withLock { $0.table.hear(reports, at: NIODeadline.now().uptimeNanoseconds) }
        }
    }

    /// No report is due any more.
    package func stop() { state.withLock { $0.reportAt = .uptimeNanoseconds(0) } }

    /// Everybody begins anew, unless the limits are those that hold.
    package func change(_ limits: RateLimits) {
        state.withLock { state in
            guard state.table.limits != limits else { return }
            state.table = RateTable(limits: limits, capacity: state.table.capacity)
        }
    }

    /// Counts a request in; nil if nothing limits it.
    package func admit(_ call: Call, to route: Route) -> RateVerdict? {
        guard let key = RateKey(call, to: route) else { return nil }
        return admit(key)
    }

    /// Counts a credential that nobody has; nil if nothing limits them.
    func admitFailure(from origin: Origin) -> RateVerdict? { admit(RateKey.failures(from: origin)) }

    private func admit(_ key: RateKey) -> RateVerdict? {
        let now = NIODeadline.now()
        let (verdict, due) = state.withLock { state -> (RateVerdict?, NIODeadline?) in
            let verdict = state.table.admit(key, at: now.uptimeNanoseconds)
            return (verdict, Self.nextReport(&state, now))
        }
        schedule(due)
        return verdict
    }

    /// When a report is due that nobody has scheduled yet.
    private static func nextReport(_ state: inout State, _ now: NIODeadline) -> NIODeadline? {
        guard state.table.hasNews else { return nil }
        let due = now + (state.table.hasNotableNews ? haste : interval)
        if let scheduled = state.reportAt, scheduled <= due { return nil }
        state.reportAt = due
        return due
    }

    private func schedule(_ due: NIODeadline?) {
        guard let due else { return }
        loop.scheduleTask(deadline: due) { [weak self] in self?.report(due) }
    }

    private func report(_ due: NIODeadline) {
        let (reports, next) = state.withLock { state -> ([RateReport], NIODeadline?) in
            // Unless one was needed sooner, and this is not it.
            guard state.reportAt == due else { return ([], nil) }
            state.reportAt = nil
            return (state.table.takeNews(limit: Self.callersPerReport), Self.nextReport(&state, .now()))
        }
        if !reports.isEmpty { cluster.broadcast(.admissions, RateReport.encode(reports)) }
        schedule(next)
    }
}

extension RateKey {
    /// Nil for what is not counted: exempt routes, and what the operator's own key asks.
    package init?(_ call: Call, to route: Route) {
        switch route.traits.rateLimit {
        case .exempt: return nil
        case .policy(let declared): policy = declared
        case .byMethod: policy = call.head.method == .get || call.head.method == .head ? .reads : .writes
        }
        guard let caller = Self.caller(call.principal, at: call.origin.network) else { return nil }
        if call.principal?.conversationToken != nil { policy = .conversationToken }
        self.route = policy == .conversationToken ? "conversation_token" : route.operation
        self.caller = caller
    }

    /// Nil: without a limit.
    /// - Parameter network: of the request's origin.
    package static func caller(_ principal: Principal?, at network: String) -> String? {
        if let id = principal?.conversationToken { return "token \(id)" }
        return switch principal?.credential {
        case .operatorKey: nil
        // Each key by itself: a program that runs wild does not lock out the one who made its key.
        case .apiKey(let id): "key \(id)"
        case .login, .identityProvider, .lease: "user \(principal?.tenant ?? "")/\(principal?.name ?? "")"
        case nil: network
        }
    }

    /// Apart from the logins of the same address: whoever has a wrong key can still log in.
    package static func failures(from origin: Origin) -> RateKey {
        RateKey(policy: .logins, route: "authenticate", caller: origin.network)
    }
}

extension RateVerdict {
    /// The headers of draft-ietf-httpapi-ratelimit-headers-10.
    package func add(to headers: inout HTTPFields) {
        headers[.rateLimitPolicy] = "\"\(route)\";q=\(limit);w=\(RateTable.windowSeconds)"
        headers[.rateLimit] = "\"\(route)\";r=\(remaining);t=\(waitSeconds)"
    }

    package var problem: Problem {
        var problem = Problem(.rateLimited, "the rate limit is \(limit) requests per minute")
        problem.retryAfterSeconds = waitSeconds
        return problem
    }
}
