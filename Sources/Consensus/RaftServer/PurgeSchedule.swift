import Raft

/// Decides when a node purges, which removes the files that still have the bytes of deleted content.
///
/// A purge starts a new log segment, waits until the entries of the older ones are applied, takes a snapshot, and removes
/// the older files. It starts after half of the allowed time, so that it covers many erasures and has time to finish.
struct PurgeSchedule {
    enum Action: Equatable {
        case startSegment
        case snapshot(covering: LogIndex)
    }

    private enum Stage {
        case idle
        case startingSegment(covering: LogIndex)
        /// The entry `through` may be uncommitted and never apply, so the purge starts again at `deadline`.
        case applying(covering: LogIndex, through: LogIndex, deadline: MonotonicTime)
        case removing(covering: LogIndex)
    }

    /// Lets a node that starts catch up first, so that one purge covers what it has missed.
    private static let overdueDelayMilliseconds: UInt64 = 10_000

    private let delayMilliseconds: UInt64
    private let retryMilliseconds: UInt64
    private var stage: Stage = .idle
    /// A finished, running or repeated purge covers the erasures up to this entry.
    private var covered: LogIndex
    private var nextStart: MonotonicTime?

    /// - Parameter purged: the entry that the last finished purge has covered.
    init(limits: ServerLimits, purged: LogIndex) {
        delayMilliseconds = limits.purgeMilliseconds / 2
        retryMilliseconds = limits.purgeMilliseconds / 8
        covered = purged
    }

    /// When `nextAction` can have a result without a further entry or report.
    var nextCheck: MonotonicTime? {
        switch stage {
        case .idle: nextStart
        case .applying(_, _, let deadline): deadline
        case .startingSegment, .removing: nil
        }
    }

    /// - Parameter isOfUnknownAge: the erasure comes from a snapshot or from the log of an earlier run.
    mutating func recordErasure(at index: LogIndex, isOfUnknownAge: Bool, now: MonotonicTime) {
        guard index > covered else { return }
        let delay = isOfUnknownAge ? min(retryMilliseconds, Self.overdueDelayMilliseconds) : delayMilliseconds
        start(notAfter: now.adding(milliseconds: delay))
    }

    /// The caller must perform the action and report its result.
    mutating func nextAction(applied: LogIndex, now: MonotonicTime) -> Action? {
        switch stage {
        case .idle:
            guard let nextStart, nextStart <= now else { return nil }
        case .applying(let covering, let through, let deadline):
            if applied >= through {
                stage = .removing(covering: covering)
                return .snapshot(covering: covering)
            }
            guard deadline <= now else { return nil }
        case .startingSegment, .removing: return nil
        }
        nextStart = nil
        covered = applied
        stage = .startingSegment(covering: applied)
        return .startSegment
    }

    /// - Parameter last: the last entry of the older segments.
    mutating func recordSegmentStarted(after last: LogIndex, now: MonotonicTime) {
        guard case .startingSegment(let covering) = stage else { preconditionFailure("a segment was requested") }
        stage = .applying(covering: covering, through: last, deadline: now.adding(milliseconds: retryMilliseconds))
    }

    mutating func recordFinished() { stage = .idle }

    mutating func recordFailed(now: MonotonicTime) {
        stage = .idle
        start(notAfter: now.adding(milliseconds: retryMilliseconds))
    }

    private mutating func start(notAfter time: MonotonicTime) { nextStart = min(nextStart ?? time, time) }
}
