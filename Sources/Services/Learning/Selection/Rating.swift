/// A number of observations from 0 to 1, as the counts of a beta distribution.
struct Counts: Equatable {
    var good: Float = 0
    var bad: Float = 0

    var total: Float { good + bad }
    var mean: Float { good / total }
    var variance: Double { Double(mean * (1 - mean) / (total + 1)) }

    static func + (left: Counts, right: Counts) -> Counts {
        Counts(good: left.good + right.good, bad: left.bad + right.bad)
    }

    static func - (left: Counts, right: Counts) -> Counts {
        Counts(good: max(0, left.good - right.good), bad: max(0, left.bad - right.bad))
    }

    func scaled(by factor: Float) -> Counts { Counts(good: good * factor, bad: bad * factor) }
    func limited(to limit: Float) -> Counts { total > limit ? scaled(by: limit / total) : self }

    /// The z-score by which this mean exceeds the other's.
    func excess(over other: Counts) -> Float {
        guard total > 0, other.total > 0 else { return 0 }
        let pooled = (self + other).mean
        return (mean - other.mean) / (max(pooled * (1 - pooled), 0.01) * (1 / total + 1 / other.total)).squareRoot()
    }
}

/// One signal about an agent on a task type, such as success or feedback. It is kept per user, so that one user's bad
/// results can be told from a change in the agent.
struct Rating: Archived {
    private struct Share: Archived {
        /// 0 stands for the users that have no share of their own.
        var user: UInt32 = 0
        var counts = Counts()
        /// What was observed since the drift detector was last at zero.
        var recent = Counts()

        mutating func archive(_ archive: inout Archive) {
            archive.field(&user)
            archive.field(&counts.good)
            archive.field(&counts.bad)
            archive.field(&recent.good)
            archive.field(&recent.bad)
            archive.require(min(counts.good, counts.bad, recent.good, recent.bad) >= 0)
        }
    }

    enum Drift {
        /// Only this user's results have changed.
        case user(UInt64)
        case everyone
    }

    private static let users: Int = 24
    /// Older observations fade beyond this many.
    private static let memory: Float = 300
    /// The z-score from which one user's results count as different from the others'.
    private static let significance: Float = 3.5
    /// What an agent is expected to achieve where no other user has tried it.
    private static let expectation = Counts(good: 2.7, bad: 0.3)

    private var shares: [Share] = []
    /// CUSUM of the shortfall against the mean.
    private var shortfall: Float = 0

    private static func id(_ user: UInt64) -> UInt32 { UInt32(truncatingIfNeeded: user ^ (user >> 32)) | 1 }

    private var all: Counts { shares.reduce(Counts()) { $0 + $1.counts } }

    /// The evidence for one user. It leaves out another user whose results are far below the rest, and nearly all of the
    /// others' results if the user's own differ from them.
    func counts(for user: UInt64) -> Counts {
        let (id, all) = (Self.id(user), all)
        var (own, outlier, lowest) = (Counts(), Counts(), -Self.significance)
        for share in shares {
            if share.user == id {
                own = share.counts
            } else if share.user != 0, case let score = score(of: share.counts, among: all), score < lowest {
                (outlier, lowest) = (share.counts, score)
            }
        }
        let others = all - own - outlier
        return own + (abs(own.excess(over: others)) > Self.significance ? others.limited(to: 2) : others)
    }

    private func score(of counts: Counts, among all: Counts) -> Float {
        counts.excess(over: all - counts + Self.expectation)
    }

    /// Whether this user's results are far below those of the others.
    func isOutlier(_ user: UInt64) -> Bool {
        shares.first { $0.user == Self.id(user) }.map { score(of: $0.counts, among: all) < -Self.significance } ?? false
    }

    /// - Parameter threshold: the accumulated shortfall at which older observations are discarded.
    mutating func add(_ value: Double, by user: UInt64, threshold: Float) -> Drift? {
        let (observation, before) = (Counts(good: Float(value), bad: Float(1 - value)), counts(for: user))
        let place = place(of: Self.id(user))
        shares[place].counts = shares[place].counts + observation
        shares[place].recent = (shares[place].recent + observation).limited(to: Self.memory)
        limit(to: Self.memory, for: .everyone)
        shortfall = before.total < 5 ? 0 : max(0, shortfall + before.mean - observation.good - 0.05)
        var drift: Drift?
        if shortfall > threshold {
            let others = shares.reduce(0) { $0 + $1.recent.bad } - shares[place].recent.bad
            let isShared = others > shares[place].recent.bad / 3
            for index in shares.indices where isShared || index == place { shares[index].counts = shares[index].recent }
            (drift, shortfall) = (isShared ? .everyone : .user(user), 0)
        }
        if shortfall == 0 { for index in shares.indices { shares[index].recent = Counts() } }
        return drift
    }

    /// Takes back an earlier observation.
    mutating func remove(_ value: Double, by user: UInt64) {
        guard let place = shares.firstIndex(where: { $0.user == Self.id(user) }) else { return }
        let observation = Counts(good: Float(value), bad: Float(1 - value))
        shares[place].counts = shares[place].counts - observation
        shares[place].recent = shares[place].recent - observation
    }

    /// Keeps the mean, and reduces the certainty.
    mutating func limit(to limit: Float, for scope: Drift) {
        switch scope {
        case .user(let user):
            guard let place = shares.firstIndex(where: { $0.user == Self.id(user) }) else { return }
            shares[place].counts = shares[place].counts.limited(to: limit)
        case .everyone:
            // The largest shares give way first, so that one user's volume does not push out the others' evidence.
            let excess = all.total - limit
            guard excess > 0 else { return }
            let squares = shares.reduce(0) { $0 + $1.counts.total * $1.counts.total }
            let isSlight = excess < 2
            let factor = limit / all.total
            for index in shares.indices {
                let counts = shares[index].counts
                shares[index].counts = counts.scaled(
                    by: isSlight ? max(0, 1 - excess * counts.total / squares) : factor)
            }
        }
    }

    private mutating func place(of id: UInt32) -> Int {
        if let place = shares.firstIndex(where: { $0.user == id }) { return place }
        if id != 0, shares.count >= Self.users,
            let smallest = shares.indices.filter({ shares[$0].user != 0 }).min(by: {
                shares[$0].counts.total < shares[$1].counts.total
            })
        {
            let removed = shares.remove(at: smallest)
            let pool = place(of: 0)
            shares[pool].counts = shares[pool].counts + removed.counts
            shares[pool].recent = shares[pool].recent + removed.recent
        }
        shares.append(Share(user: id))
        return shares.count - 1
    }

    mutating func archive(_ archive: inout Archive) {
        archive.list(&shares)
        archive.field(&shortfall)
    }
}
