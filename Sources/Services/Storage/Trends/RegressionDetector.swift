import Telemetry

/// Splits an agent's runs in two at each change and at each point in time, and reports the split that explains a clear
/// regression best. `docs/trends.md` has the rules.
struct RegressionDetector {
    private static let minimumRuns = 20.0
    /// In standard errors. They are high because many splits are tested, again and again.
    private static let pooledThreshold = 5.0
    private static let welchThreshold = 3.5
    private static let recoveryThreshold = 3.0
    /// A change wins against a point in time that explains the runs about as well.
    private static let changeWeight = 1.1

    private let agent: String
    private let cells: [TrendCell]
    private let rollout: AgentRollout
    private let introductions: [AgentRollout.Introduction]
    private let earliest: WallTime

    /// - Parameters:
    ///   - cells: oldest first.
    ///   - earliest: what began before this time is no longer reported.
    init(agent: String, cells: [TrendCell], rollout: AgentRollout, earliest: WallTime) {
        self.agent = agent
        self.cells = cells
        self.rollout = rollout
        self.earliest = earliest
        introductions = rollout.introductions(in: cells)
    }

    var regressions: [Regression] {
        let byScore = Dictionary(grouping: cells, by: \.score)
        let scores = byScore.keys.filter { !$0.isEmpty }.sorted().map(Regression.Metric.score)
        return ([.failures, .cost] + scores).compactMap { metric in
            let cells = byScore[metric.scoreName] ?? []
            return (atChanges(metric, cells) + atTimes(metric, cells)).max { Self.weight($0) < Self.weight($1) }
        }
    }

    private static func weight(_ regression: Regression) -> Double {
        regression.after.pooledDistance(to: regression.before) * (regression.cause == nil ? 1 : changeWeight)
    }

    /// Compares the runs of each new version, model and prompt with those of the older ones.
    private func atChanges(_ metric: Regression.Metric, _ cells: [TrendCell]) -> [Regression] {
        introductions.filter { $0.time >= earliest }.compactMap { cause, time in
            let own = cells.filter { $0[cause.dimension] == cause.value && rollout.isLive($0) }
            guard !own.isEmpty else { return nil }
            let newer = introductions.filter { $0.cause.dimension == cause.dimension && $0.time >= time }
            let excluded = Set(newer.map(\.cause.value))
            let before = cells.filter { !excluded.contains($0[cause.dimension]) }.map(metric.values)
            let after = buckets(metric, own).map(\.live)
            let regression = Regression(
                agent: agent, metric: metric, since: time, cause: cause, before: before.reduce(Moments(), +),
                after: after.reduce(Moments(), +))
            return Self.isClear(regression) && !Self.hasRecovered(regression, after) ? regression : nil
        }
    }

    /// Compares the runs from the start of each bucket with all earlier ones.
    private func atTimes(_ metric: Regression.Metric, _ cells: [TrendCell]) -> [Regression] {
        let buckets = buckets(metric, cells)
        let live = buckets.map(\.live)
        var before = Moments()
        var after = live.reduce(Moments(), +)
        var found: [Regression] = []
        for (place, bucket) in buckets.enumerated() {
            let regression = Regression(
                agent: agent, metric: metric, since: bucket.start, cause: nil, before: before, after: after)
            if bucket.start >= earliest, Self.isClear(regression), !Self.hasRecovered(regression, live[place...]) {
                found.append(regression)
            }
            before += bucket.all
            after = after - bucket.live
        }
        return found
    }

    private struct Bucket {
        let start: WallTime
        var all = Moments()
        var live = Moments()
    }

    private func buckets(_ metric: Regression.Metric, _ cells: [TrendCell]) -> [Bucket] {
        var buckets: [Bucket] = []
        for cell in cells {
            if buckets.last?.start != cell.start { buckets.append(Bucket(start: cell.start)) }
            let values = metric.values(in: cell)
            buckets[buckets.count - 1].all += values
            if rollout.isLive(cell) { buckets[buckets.count - 1].live += values }
        }
        return buckets
    }

    private static func isClear(_ regression: Regression) -> Bool {
        let before = regression.before
        let after = regression.after
        return min(before.count, after.count) >= minimumRuns
            && regression.metric.isMuchWorse(after.mean, than: before.mean)
            && after.pooledDistance(to: before) >= pooledThreshold && after.welchDistance(to: before) >= welchThreshold
    }

    /// Whether the newest runs are back near the old level, and differ clearly from the bad ones before them.
    private static func hasRecovered(_ regression: Regression, _ buckets: some BidirectionalCollection<Moments>) -> Bool
    {
        var newest = Moments()
        for bucket in buckets.dropFirst().reversed() {
            newest += bucket
            guard newest.count >= minimumRuns,
                !regression.metric.isMuchWorse(newest.mean, than: regression.before.mean)
            else { continue }
            if newest.pooledDistance(to: regression.after - newest) >= recoveryThreshold { return true }
        }
        return false
    }
}
