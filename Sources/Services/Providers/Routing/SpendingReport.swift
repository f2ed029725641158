/// What accounts of one tenant have used, on its way into the log.
public struct SpendingReport: Sendable, Hashable {
    /// Names a report across the boots of its node, so that the log counts it once whichever boot sends it.
    public struct ID: Sendable, Hashable {
        public let boot: UInt64
        public let number: UInt64

        public init(boot: UInt64, number: UInt64) {
            self.boot = boot
            self.number = number
        }
    }

    /// The expected cost of an account's running calls, which the log charges if their node dies.
    public struct Running: Sendable, Hashable {
        /// The boot that makes the calls.
        public let boot: UInt64
        public let cost: MicroUSD
        /// Until the last of their requests times out.
        public let timeout: Duration

        public init(boot: UInt64, cost: MicroUSD, timeout: Duration) {
            self.boot = boot
            self.cost = cost
            self.timeout = timeout
        }
    }

    public var id: ID
    /// Ascends from 1 with every report of a run. Who sends one again sends the same, so that it counts once.
    public var number: UInt64
    public var tenant: String
    /// By the principal.
    public var spending: [String: Spending]
    /// By the principal. Each replaces the one of an earlier report.
    public var running: [String: Running]

    public init(
        id: ID, number: UInt64, tenant: String, spending: [String: Spending], running: [String: Running] = [:]
    ) {
        self.id = id
        self.number = number
        self.tenant = tenant
        self.spending = spending
        self.running = running
    }
}

/// By tenant and principal, as the log counts it.
public typealias SpendingByTenant = [String: [String: Spending]]

/// What the log would lack if a node crashed now.
public struct SpendingAtRisk: Sendable, Equatable {
    public var boot: UInt64 = 0
    /// The reports that the log may or may not have, the oldest first.
    public var reports: [SpendingReport] = []
    /// What no report has yet, and the expected cost of the running calls.
    public var unreported: SpendingByTenant = [:]

    public init() {}
}
