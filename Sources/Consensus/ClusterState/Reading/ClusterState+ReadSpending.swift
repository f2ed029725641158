public import Raft

extension ClusterState {
    /// The number of the session's last spending report that this state includes; nil if the session is not open.
    public func lastSpendingReport(of session: Envelope.Session) -> UInt64? {
        tables.sessions[SessionKey(session)]?.spendingReport
    }

    /// The principals of a tenant whose latest spending was on this day.
    public func spenders(tenant: String, on day: WallDay) -> [String] {
        let start = BytesKey([tenant.utf8, "".utf8])
        return indexes.spendingDays.from(SpendingDayKey(day: day.rawValue, row: start))
            .prefix { $0.day == day.rawValue && $0.row.bytes.starts(with: start.bytes) }
            .map { String(decoding: $0.row.bytes.dropFirst(start.bytes.count), as: UTF8.self) }
    }
}
