import SwiftProtobuf

extension SpendingRecord {
    /// Starts a later day, and remembers the days that a correction of the clock may return to.
    mutating func advance(to today: WallDay, keepingFrom oldest: WallDay) {
        var ended = DaySpending()
        ended.day = day
        ended.microUsd = microUsd
        earlierDays = (earlierDays + [ended]).filter { $0.day >= oldest.rawValue && $0.microUsd > 0 }
        if earlierDays.count > ClockLimits.earlierSpendingDays {
            let dropped = earlierDays.removeFirst()
            earlierDays[0].microUsd = earlierDays[0].microUsd.addingSaturated(dropped.microUsd)
        }
        day = today.rawValue
        microUsd = 0
    }

    /// Returns to an earlier day. What was booked on the days after it was really spent on it.
    mutating func rewind(to today: WallDay) {
        while let last = earlierDays.last, last.day >= today.rawValue {
            microUsd = microUsd.addingSaturated(last.microUsd)
            earlierDays.removeLast()
        }
        day = today.rawValue
    }
}
