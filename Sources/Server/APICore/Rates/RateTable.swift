/// Who has asked for how much lately, here and, as far as it has been told, at the other nodes.
///
/// Each caller has a bucket for each route. A request fills it by its share of the window, time empties it, and what
/// does not fit is refused. What other nodes let in is poured in as they tell of it. So a caller gets at most its
/// limit, the same again each minute, and what nodes had let in that the one who let in more did not know of yet: with
/// `n` nodes, `n - 1` times what one of them lets in before its word arrives. A node that can tell nobody goes by what
/// it has let in itself.
///
/// Times are nanoseconds of one clock that never goes back.
struct RateTable: Sendable {
    static let windowSeconds: UInt64 = 60
    static let window = windowSeconds * 1_000_000_000
    /// A caller that used so much of its limit since the last report is worth a report of its own.
    private static let notableShare = 16

    private struct Bucket {
        /// When nothing is left in it.
        var emptyAt: UInt64
        /// Let in here and not told.
        var untold: UInt32 = 0
    }

    let limits: RateLimits
    /// Buckets that there are at once. When there would be more, those with the least in them are forgotten.
    let capacity: Int
    private var buckets: [RateKey: Bucket] = [:]
    /// Those with something untold, each once.
    private var untold: [RateKey] = []
    /// Whether the others should hear of it soon.
    private(set) var hasNotableNews = false

    var hasNews: Bool { !untold.isEmpty }
    var count: Int { buckets.count }

    init(limits: RateLimits, capacity: Int) {
        self.limits = limits
        self.capacity = capacity
    }

    /// Counts a request in, if it fits; nil if there is no limit.
    mutating func admit(_ key: RateKey, at now: UInt64) -> RateVerdict? {
        let limit = limits[key]
        guard limit > 0 else { return nil }
        let share = Self.window / UInt64(limit)
        if buckets[key] == nil { makeRoom(at: now) }
        var bucket = buckets[key] ?? Bucket(emptyAt: now)
        let filled = max(bucket.emptyAt, now) - now + share
        guard filled <= Self.window else {
            return RateVerdict(
                route: key.route, limit: limit, remaining: 0, wait: filled - Self.window, isAdmitted: false)
        }
        if bucket.untold == 0 { untold.append(key) }
        bucket.emptyAt = now + filled
        bucket.untold += 1
        buckets[key] = bucket
        if Int(bucket.untold) * Self.notableShare >= limit { hasNotableNews = true }
        let (remaining, rest) = (Self.window - filled).quotientAndRemainder(dividingBy: share)
        return RateVerdict(
            route: key.route, limit: limit, remaining: remaining, wait: share - rest, isAdmitted: true)
    }

    /// What was let in here and not told, of so many callers at most; the rest the next time.
    mutating func takeNews(limit: Int) -> [RateReport] {
        let keys = untold.prefix(limit)
        untold.removeFirst(keys.count)
        hasNotableNews = false
        return keys.compactMap { key in
            guard let requests = buckets[key]?.untold, requests > 0 else { return nil }
            buckets[key]?.untold = 0
            return RateReport(key: key, requests: requests)
        }
    }

    /// What another node has let in.
    mutating func hear(_ reports: [RateReport], at now: UInt64) {
        for report in reports {
            let limit = limits[report.key]
            guard limit > 0 else { continue }
            if buckets[report.key] == nil { makeRoom(at: now) }
            // Nobody is kept out for more than an hour, whatever a node says.
            let requests = min(UInt64(report.requests), 60 * UInt64(limit))
            var bucket = buckets[report.key] ?? Bucket(emptyAt: now)
            bucket.emptyAt = max(bucket.emptyAt, now) + requests * (Self.window / UInt64(limit))
            buckets[report.key] = bucket
        }
    }

    private mutating func makeRoom(at now: UInt64) {
        guard buckets.count >= capacity else { return }
        var least: UInt64 = 0
        while buckets.count > capacity / 2 {
            buckets = buckets.filter { $0.value.emptyAt > now + least }
            least = max(2 * least, Self.window >> 16)
        }
        // Callers who come once each can be more than there is time to tell of.
        untold = untold.filter { buckets[$0] != nil }
    }
}

/// What has become of a request, and what is left for its caller.
package struct RateVerdict: Equatable, Sendable {
    package var route: String
    package var limit: Int
    package var remaining: UInt64
    /// Nanoseconds until there is room for one more than now.
    package var wait: UInt64
    package var isAdmitted: Bool

    package var waitSeconds: UInt64 { (wait + 999_999_999) / 1_000_000_000 }
}
