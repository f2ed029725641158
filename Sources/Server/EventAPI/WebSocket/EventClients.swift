import APICore
import Orchestration

/// How many clients get events from this node, over WebSockets and streams together, and how fast they come. Times are
/// milliseconds of any clock.
struct EventClients: Sendable {
    enum Refusal: Equatable, Sendable {
        /// More come at once than the node can greet.
        case tooFast
        case nodeFull
        /// This caller has all the places that one may have.
        case callerFull
    }

    private let limits: APILimits
    private var arrivals: Allowance
    private(set) var count = 0
    private var ofCaller: [String: Int] = [:]
    /// The clients with a conversation token, by the user who has created it.
    private var tokens: SharedCount = SharedCount()
    /// The other clients that have a limit, by user.
    private var users = SharedCount()

    init(limits: APILimits, now: Int64) {
        self.limits = limits
        arrivals = Allowance(burst: limits.socketBurst, perSecond: limits.socketsPerSecond, now: now)
    }

    /// Before anybody looks who it is: that is what a crowd would cost most. Nil: the client may go on.
    mutating func arrive(at now: Int64) -> Refusal? {
        guard arrivals.take(at: now) else { return .tooFast }
        return count < limits.sockets ? nil : .nodeFull
    }

    /// - Parameter caller: nil for one without a limit of its own.
    /// - Parameter token: of a client with a conversation token. The tokens of one creator leave a tenth of the node's
    ///   places, and those of other creators can use half of that.
    /// - Parameter user: of another client with a limit. In the last tenth, a user may hold no more than is still free.
    /// - Returns: nil if there is a place, which is taken then.
    mutating func enter(
        _ caller: String?, token: (creator: String, limit: Int)? = nil, user: String? = nil
    ) -> Refusal? {
        guard count < limits.sockets else { return .nodeFull }
        if let caller, ofCaller[caller, default: 0] >= token?.limit ?? limits.socketsPerUser { return .callerFull }
        if let token {
            let limit: Int = limits.sockets - limits.sockets / 10 - (count - tokens.total)
            guard tokens.take(for: token.creator, limit: limit, reserve: limits.sockets / 20) else { return .nodeFull }
        }
        if let user {
            let limit: Int = limits.sockets - limits.sockets / 10 - (count - users.total)
            guard users.take(for: user, limit: limit, reserve: limits.sockets / 10) else { return .nodeFull }
        }
        if let caller { ofCaller[caller, default: 0] += 1 }
        count += 1
        return nil
    }

    mutating func leave(_ caller: String?, tokenCreator: String? = nil, user: String? = nil) {
        if let user { users.release(of: user) }
        if let tokenCreator { tokens.release(of: tokenCreator) }
        count -= 1
        guard let caller, let others = ofCaller[caller].map({ $0 - 1 }) else { return }
        ofCaller[caller] = others == 0 ? nil : others
    }
}
