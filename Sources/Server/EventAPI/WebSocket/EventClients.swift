import APICore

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
    /// - Parameter tokenLimit: that of a conversation token. Tokens leave a tenth of the node's places to users.
    /// - Returns: nil if there is a place, which is taken then.
    mutating func enter(_ caller: String?, tokenLimit: Int? = nil) -> Refusal? {
        guard count < limits.sockets - (tokenLimit == nil ? 0 : limits.sockets / 10) else { return .nodeFull }
        if let caller {
            guard ofCaller[caller, default: 0] < tokenLimit ?? limits.socketsPerUser else { return .callerFull }
            ofCaller[caller, default: 0] += 1
        }
        count += 1
        return nil
    }

    mutating func leave(_ caller: String?) {
        count -= 1
        guard let caller, let others = ofCaller[caller].map({ $0 - 1 }) else { return }
        ofCaller[caller] = others == 0 ? nil : others
    }
}
