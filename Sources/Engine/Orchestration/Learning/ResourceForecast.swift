public import ClusterState
public import Learning

/// A forecast of demand, and the nodes that it needs.
public struct ResourceForecast: Sendable {
    /// The horizon of the metric, and the default of the API.
    public static let defaultMinutes: Int = 15
    private static let targetUtilization: Double = 0.8
    /// The time in which the present queue should be worked off.
    private static let drainSeconds: Double = 300

    public let demand: Forecast
    public let nodes: Forecast.Interval
    /// The mean over the available nodes.
    public let slotsPerNode: Int

    /// Enough for the top of the interval.
    public var recommendedNodes: Int { Int(nodes.high) }

    /// - Parameter now: in seconds since 1970.
    public init(_ learned: LearnedModels, _ state: ClusterState, now: UInt64, horizonMinutes: Int) {
        let time = state.clock(atWall: now * 1_000_000).forecastTime
        demand = Forecast(learned.models.demand, now: time / 1_000_000, horizonMinutes: horizonMinutes)
        let slots = state.nodes.filter { $0.status == .available && $0.record.slots > 0 }.map { Int($0.record.slots) }
        slotsPerNode = max(1, slots.reduce(0, +) / max(1, slots.count))
        let counts = state.counts
        // The demand knows only finished steps, so it lags behind a burst.
        let present =
            Double(counts[.assigned] + counts[.executing]) + Double(counts.queued)
            * min(1, demand.slotSecondsPerTask / Self.drainSeconds)
        let usable = Double(slotsPerNode) * Self.targetUtilization
        nodes = demand.slots.map { max(1, (max($0, present) / usable).rounded(.up)) }
    }
}
