import FoundationEssentials
import Synchronization

/// How the routers of all nodes act as one: they tell each other what they see, and follow what the log decides.
extension ProviderRouter {
    /// To be sent to every other node: regularly, and at once after ``ProviderNotice/outcome``.
    public func report() -> ProviderReport {
        // Clocks that differ by less than a turn do no harm: for that long two nodes may take the place of one.
        let turn = Int(Date().timeIntervalSince1970 / Self.turnSeconds)
        return state.withLock { $0.board.report(turn: turn, at: .now) }
    }

    /// Much longer than it takes until a node takes over a turn.
    private static let turnSeconds = 8.0

    /// What another node has sent.
    public func receive(_ report: ProviderReport, from node: UInt64) {
        state.withLock { $0.board.receive(report, from: node, at: .now) }
    }

    /// What the log has decided; providers that are left out are closed and enabled.
    /// - Parameter nodes: that take part in the cluster and share its limits.
    public func follow(_ standings: [ProviderID: ProviderStanding], nodes: [UInt64]) {
        state.withLock { $0.board.follow(standings, nodes: nodes) }
        // Whoever waits for an open circuit may go on.
        alarms.ring()
    }

    /// For the leader to propose.
    public var trips: [BreakerTrip] { state.withLock { $0.board.trips(at: .now) } }
    public var policy: BreakerPolicy { state.withLock { $0.settings.breaker } }

    /// What was spent through this node and is not in the log, to be written there in this order. Comes again until
    /// `settleSpending`.
    public func spendingReports(accountsPerReport: Int) -> [SpendingReport] {
        state.withLock { $0.budgets.ledger.report(accountsPerReport: accountsPerReport) }
    }

    /// The log has taken the report of this number.
    public func settleSpending(_ number: UInt64) {
        state.withLock { $0.budgets.ledger.settle(number) }
    }

    /// A provider as operators see it.
    public struct Overview: Sendable {
        public var configuration: ProviderConfiguration
        public var standing: ProviderStanding
        /// Of this node since it started.
        public var own: ProviderFigures
        /// Of all nodes that are heard.
        public var figures: ProviderFigures
    }

    /// In the order in which a middling request would ask them.
    public var overview: [Overview] {
        let estimate = TokenUsage(input: limits.estimatedOutputTokens, output: limits.estimatedOutputTokens)
        return state.withLock { state in
            let positions = Array(state.board.gates.indices)
            return state.order(positions, state.settings.strategy, .unary, estimate).map { position in
                let gate = state.board.gates[position]
                return Overview(
                    configuration: gate.provider, standing: gate.standing, own: gate.latency.own,
                    figures: state.board.figures(of: position))
            }
        }
    }

    /// Those that are configured, without what `overview` counts.
    public var providers: [ProviderConfiguration] { state.withLock(\.board.providers) }

    public var settings: RouterSettings { state.withLock(\.settings) }
}

extension ProviderRouter {
    /// The key for a call outside the rotation.
    func usableKey(of provider: ProviderConfiguration) -> ProviderKey? {
        let standing = state.withLock { $0.board.gates.first { $0.provider.id == provider.id }?.standing }
        return provider.keys.first { standing?.keys[$0.fingerprint]?.isDisabled != true } ?? provider.keys.first
    }
}
