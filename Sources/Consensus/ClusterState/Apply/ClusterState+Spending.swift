import Raft

/// What principals have spent on providers: today's for their limits, all of it for reports.
extension ClusterState {
    mutating func apply(_ command: SpendingReported) -> Outcome {
        guard command.spending.count <= limits.spendingPerCommand else { return .rejected(.invalid(field: "spending")) }
        guard command.spending.allSatisfy({ $0.principal.utf8.count <= limits.principalBytes }) else {
            return .rejected(.invalid(field: "spending.principal"))
        }
        guard isNews(command.number) else { return .done(count: 0) }
        let day = WallDay(containing: clock.latest)
        for spending in command.spending { add(spending, on: day) }
        return .done(count: UInt64(command.spending.count))
    }

    /// A row that was booked while the clock was ahead.
    var firstFutureSpending: BytesKey? {
        guard tracksClock, !indexes.spendingDays.isEmpty else { return nil }
        let tomorrow = WallDay(containing: clock.latest).rawValue + 1
        return indexes.spendingDays.first(from: SpendingDayKey(day: tomorrow, row: BytesKey([])))?.row
    }

    mutating func rewindFutureSpending() {
        while entry.movesLeft > 0, let key = firstFutureSpending, let known = tables.spending[key] {
            entry.movesLeft -= 1
            var record = known
            record.rewind(to: WallDay(containing: clock.latest))
            indexes.spendingChanged(key, from: known, to: record)
            tables.spending.put(record, at: key, &entry.changes)
        }
    }

    /// Whether the session has not brought this report before.
    private mutating func isNews(_ number: UInt64) -> Bool {
        guard number > 0, let key = entry.session, var record = tables.sessions[key] else { return true }
        guard number > record.spendingReport else { return false }
        record.spendingReport = number
        tables.sessions.put(record, at: key, &entry.changes)
        return true
    }

    private mutating func add(_ spending: Spending, on day: WallDay) {
        let key = BytesKey([entry.tenant.utf8, spending.principal.utf8])
        let known = tables.spending[key]
        if known == nil, tables.spending.count >= limits.spendingRows, let oldest = indexes.spendingDays.first {
            indexes.spendingChanged(oldest.row, from: tables.spending[oldest.row], to: nil)
            tables.spending.remove(oldest.row, &entry.changes)
        }
        var record = known ?? SpendingRecord()
        if day.rawValue > record.day {
            record.advance(to: day, keepingFrom: WallDay(containing: clock.settled))
        }
        record.microUsd = record.microUsd.addingSaturated(spending.microUsd)
        record.totalMicroUsd = record.totalMicroUsd.addingSaturated(spending.microUsd)
        record.inputTokens = record.inputTokens.addingSaturated(spending.inputTokens)
        record.outputTokens = record.outputTokens.addingSaturated(spending.outputTokens)
        record.calls = record.calls.addingSaturated(spending.calls)
        indexes.spendingChanged(key, from: known, to: record)
        tables.spending.put(record, at: key, &entry.changes)
    }
}
