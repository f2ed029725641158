/// Limits how often one message is written: a fault that strikes every request must not push its own cause out of the log.
struct LogRepeats {
    enum Verdict: Equatable {
        /// With the number of those that were left out since the last one.
        case write(suppressed: Int)
        case suppress
    }

    private let limits: TelemetryLimits
    private var seen: [String: (window: Int64, count: Int)] = [:]

    init(limits: TelemetryLimits) {
        self.limits = limits
    }

    mutating func judge(_ message: String, at time: WallTime) -> Verdict {
        let window = time.microsecondsSince1970 / (limits.logRepeatSeconds * 1_000_000)
        let last = seen[message]
        if let last, last.window == window {
            seen[message] = (window, last.count + 1)
            return last.count < limits.logRepeats ? .write(suppressed: 0) : .suppress
        }
        if last == nil, seen.count >= limits.logRepeatedMessages { seen.removeAll() }
        seen[message] = (window, 1)
        return .write(suppressed: max(0, (last?.count ?? 0) - limits.logRepeats))
    }
}
