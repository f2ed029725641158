import Raft

/// Decides when a node repeats its state hash. It reports at every turn, until the state has stood still with all
/// members in agreement for a while.
struct HashReportPace: Sendable {
    /// How long reports continue at every turn, and the time between reports after that.
    static let quietInterval = Duration.seconds(1)

    private var agreement: (index: LogIndex, since: ContinuousClock.Instant)?
    private var lastReport: ContinuousClock.Instant?

    /// - Parameter isAgreed: whether every recipient has reported the same hash at `index`.
    mutating func isDue(at index: LogIndex, isAgreed: Bool, now: ContinuousClock.Instant = .now) -> Bool {
        if !isAgreed {
            agreement = nil
        } else if agreement?.index != index {
            agreement = (index, now)
        }
        if let agreement, let lastReport, now - agreement.since >= Self.quietInterval,
            now - lastReport < Self.quietInterval
        {
            return false
        }
        lastReport = now
        return true
    }
}
