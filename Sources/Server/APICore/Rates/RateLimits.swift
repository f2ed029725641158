/// How often one caller may use one route of the whole cluster in a minute; 0: any number of times. So much may come at
/// once, and as much again over the next minute.
///
/// The defaults are far above what people and their programs do, and low enough that nobody keeps the others waiting.
/// The operator's own key has no limit.
public struct RateLimits: Equatable, Sendable {
    /// The limit for one conversation token, on all routes together.
    private static let conversationTokenRequests = 600

    public var reads = 60_000
    public var writes = 12_000
    /// Questions to models.
    public var models = 6_000
    /// From one address: attempts to log in.
    public var logins = 60
    /// Of single routes, by their `operationId`: these go before the limits above.
    public var routes: [String: Int] = [:]

    public init() {}

    package subscript(key: RateKey) -> Int {
        if let limit = routes[key.route] { return limit }
        return switch key.policy {
        case .reads: reads
        case .writes: writes
        case .models: models
        case .logins: logins
        case .conversationToken: Self.conversationTokenRequests
        }
    }
}

/// Which limit holds for a route that has none of its own. The raw values travel between nodes.
package enum RatePolicy: UInt8, CaseIterable, Sendable {
    case reads = 1
    case writes = 2
    case models = 3
    case logins = 4
    case conversationToken = 5
}

/// Which requests are counted together.
package struct RateKey: Hashable, Sendable {
    package var policy: RatePolicy
    /// Its `operationId`, which has no space.
    package var route: String
    /// A user, a key or an address.
    package var caller: String
}

/// What one node has let in and not told the others before.
struct RateReport: Equatable, Sendable {
    var key: RateKey
    var requests: UInt32
}
