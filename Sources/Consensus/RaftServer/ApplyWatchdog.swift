import Raft

/// A thread of the server that has work and does not get on with it. For the log's thread there is `LogTrouble.stalled`.
public enum StalledThread: String, Sendable, CustomStringConvertible {
    case raft, apply

    public var description: String { "the \(rawValue) thread is not making progress" }
}

/// Notices a state machine that hangs, which Raft does not: a leader's heartbeats go on without it.
///
/// It counts turns of housekeeping instead of time, so that a process that was paused as a whole does not wake up stalled.
struct ApplyWatchdog {
    static let runBytes: Int = 256 << 10

    private let turnLimit: UInt64
    private var applied = LogIndex.zero
    private var progress: UInt64 = 0
    private var turnsWithoutProgress: UInt64 = 0

    init(_ limits: ServerLimits) { turnLimit = limits.stallMilliseconds / limits.housekeepingMilliseconds }

    var isStalled: Bool { turnsWithoutProgress > turnLimit }

    /// Splits a backlog. Readers see the state only after a run, and the whole apply queue can take many seconds.
    static func runs(of entries: [Entry]) -> [[Entry]] {
        var runs: [[Entry]] = []
        var start: Int = 0
        var bytes: Int = 0
        for place in entries.indices {
            if bytes >= runBytes {
                runs.append(Array(entries[start..<place]))
                start = place
                bytes = 0
            }
            bytes += entries[place].sizeInBytes
        }
        runs.append(start == 0 ? entries : Array(entries[start...]))
        return runs
    }

    /// - Parameters:
    ///   - applicable: the last entry that is both committed and durable here.
    ///   - progress: the state machine's own count. The size of a run does not bound its time, because an entry can be
    ///     compressed, hold many commands, or continue earlier work.
    mutating func turn(applied: LogIndex, applicable: LogIndex, progress: UInt64 = 0) {
        let isWaiting = applied == self.applied && progress == self.progress && applied < applicable
        turnsWithoutProgress = isWaiting ? turnsWithoutProgress + 1 : 0
        self.applied = applied
        self.progress = progress
    }
}
