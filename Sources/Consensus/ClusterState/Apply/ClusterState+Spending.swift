import Raft

/// What principals have spent on providers: today's for their limits, all of it for reports.
extension ClusterState {
    mutating func apply(_ command: SpendingReported) -> Outcome {
        guard command.spending.count <= limits.spendingPerCommand else { return .rejected(.invalid(field: "spending")) }
        guard command.spending.allSatisfy({ $0.principal.utf8.count <= limits.principalBytes }) else {
            return .rejected(.invalid(field: "spending.principal"))
        }
        guard command.running.count <= limits.spendingPerCommand,
            command.running.allSatisfy({ max($0.account.utf8.count, $0.principal.utf8.count) <= limits.principalBytes })
        else { return .rejected(.invalid(field: "running")) }
        guard isNews(command.number), !command.hasID || isNews(command.id) else { return .done(count: 0) }
        if let node = entry.session?.node { for running in command.running { replace(running, of: node) } }
        let day = WallDay(containing: clock.latest)
        for spending in command.spending { add(spending, ofTenant: entry.tenant, on: day) }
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
            // A setback that has only settled may still be wrong, so the months that it has left keep their rows.
            let settlesAt = clockRecord.lastSetback.seenAt.addingSaturated(ClockLimits.settlingTime)
            if position.now.microseconds < settlesAt, let current = currentMonthKey(replacing: key) {
                removeSpending(key)
                merge(record, into: current)
            } else {
                indexes.spendingChanged(key, from: known, to: record)
                tables.spending.put(record, at: key, &entry.changes)
            }
        }
    }

    /// Nil unless the key belongs to a month that has not begun.
    private func currentMonthKey(replacing key: BytesKey) -> BytesKey? {
        tracksClock ? CalendarMonth(containing: clock.steady).key(replacingLater: key) : nil
    }

    private mutating func removeSpending(_ key: BytesKey) {
        indexes.spendingChanged(key, from: tables.spending[key], to: nil)
        tables.spending.remove(key, &entry.changes)
    }

    /// Whether the session has not brought this report before.
    private mutating func isNews(_ number: UInt64) -> Bool {
        guard number > 0, let key = entry.session, var record = tables.sessions[key] else { return true }
        guard number > record.spendingReport else { return false }
        record.spendingReport = number
        tables.sessions.put(record, at: key, &entry.changes)
        return true
    }

    /// Whether no session of the node has brought this report before.
    private mutating func isNews(_ id: BookingID) -> Bool {
        guard let key = entry.session.map({ NumberKey($0.node.rawValue) }), var node = tables.nodes[key] else {
            return true
        }
        guard node.spendingReport < id else { return false }
        node.spendingReport = id
        tables.nodes.put(node, at: key, &entry.changes)
        return true
    }

    mutating func add(_ spending: Spending, ofTenant tenant: String, on day: WallDay) {
        let key = BytesKey([tenant.utf8, spending.principal.utf8])
        var record = SpendingRecord()
        record.day = day.rawValue
        record.microUsd = spending.microUsd
        record.totalMicroUsd = spending.microUsd
        record.inputTokens = spending.inputTokens
        record.outputTokens = spending.outputTokens
        record.calls = spending.calls
        // The node may have chosen the month before the log had a jump or its correction.
        merge(record, into: currentMonthKey(replacing: key) ?? key)
    }

    private mutating func merge(_ spending: SpendingRecord, into key: BytesKey) {
        let known = tables.spending[key]
        if known == nil, tables.spending.count >= limits.spendingRows, let oldest = indexes.spendingDays.first {
            removeSpending(oldest.row)
        }
        var record = known ?? SpendingRecord()
        if spending.day > record.day {
            record.advance(to: WallDay(rawValue: spending.day), keepingFrom: WallDay(containing: clock.settled))
        }
        record.microUsd = record.microUsd.addingSaturated(spending.microUsd)
        record.totalMicroUsd = record.totalMicroUsd.addingSaturated(spending.totalMicroUsd)
        record.inputTokens = record.inputTokens.addingSaturated(spending.inputTokens)
        record.outputTokens = record.outputTokens.addingSaturated(spending.outputTokens)
        record.calls = record.calls.addingSaturated(spending.calls)
        indexes.spendingChanged(key, from: known, to: record)
        tables.spending.put(record, at: key, &entry.changes)
    }
}

extension SpendingReported {
    /// The module's name cannot qualify `Spending`, because it is also the name of a type.
    public typealias Row = Spending
}
