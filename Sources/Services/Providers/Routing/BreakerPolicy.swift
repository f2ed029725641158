/// When a circuit opens, and how it closes again. Opening and closing are decided by the log; the numbers travel with the
/// command that opens it.
public struct BreakerPolicy: Sendable, Hashable {
    /// Failures one after the other, on all nodes together.
    public var failuresInRow = 5
    /// Of the calls of the last ``window``, how many in a hundred failed.
    public var errorPercent = 50
    /// Fewer calls than this in the window say nothing about a percentage.
    public var fewestCalls = 10
    public var window: Duration = .seconds(60)
    /// How long an open circuit waits before it is probed; doubles with each probe that fails.
    public var firstWait: Duration = .seconds(60)
    public var longestWait: Duration = .seconds(600)
    /// Probes that must succeed.
    public var successesToClose = 2
    /// How long one node may take for a probe.
    public var probeTime: Duration = .seconds(30)
    /// While a provider has failures and no success since, or keeps calls waiting and answers nobody, how many new calls a node runs at
    /// once.
    public var callsUnderSuspicion = 2

    public init() {}
}

/// Why a circuit shall open.
public enum BreakerCause: Sendable, Hashable {
    case failuresInRow(Int)
    case errorRate(percent: Int, calls: Int)
}

/// A circuit that should open.
public struct BreakerTrip: Sendable, Hashable {
    public var provider: ProviderID
    /// Of the circuit as this node knows it: the log refuses the command if that has changed.
    public var epoch: UInt64
    public var cause: BreakerCause
}
