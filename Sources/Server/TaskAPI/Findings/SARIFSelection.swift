/// Selects the most severe results for a log of limited size. All findings are counted first, and then offered again.
struct SARIFSelection: Sendable {
    /// GitHub rejects a run with more results.
    static let defaultLimit = 25_000
    private static let severities = ["critical", "high", "medium", "low", "info"]

    let omitted: Int
    private var remaining: [String: Int] = [:]

    /// - Parameter counts: the number of findings of each severity.
    init(counts: [String: Int], limit: Int) {
        omitted = max(0, counts.values.reduce(0, +) - limit)
        var free = limit
        for severity in Self.severities {
            let share = min(free, counts[severity] ?? 0)
            remaining[severity] = share
            free -= share
        }
    }

    mutating func admit(severity: String) -> Bool {
        guard let count = remaining[severity], count > 0 else { return false }
        remaining[severity] = count - 1
        return true
    }
}
