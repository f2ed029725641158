/// How the calls to one provider went, on all nodes together, since its circuit was last closed.
///
/// Nodes tell of themselves in numbers that only grow, so a report that is lost is made good by the next one.
struct BreakerTally: Sendable {
    /// What one run of one node has counted under one epoch of the circuit.
    struct Counts: Sendable, Hashable, Codable {
        var successes = 0
        var failures = 0
        /// Since the last success.
        var failuresInRow = 0

        mutating func add(isSuccess: Bool) {
            if isSuccess {
                successes += 1
                failuresInRow = 0
            } else {
                failures += 1
                failuresInRow += 1
            }
        }
    }

    private struct Slice: Sendable {
        var begin: ContinuousClock.Instant
        var successes = 0
        var failures = 0
    }

    /// Of the circuit: the calls of other epochs do not count.
    private(set) var epoch: UInt64
    /// Failures since anybody's last success.
    private(set) var failuresInRow = 0
    /// What the newest run of each node has counted. A node that starts again and again leaves nothing behind.
    private(set) var counted: [UInt64: (boot: UInt64, counts: Counts)] = [:]
    private var slices: [Slice] = []

    private static let slicesPerWindow = 6

    init(epoch: UInt64) { self.epoch = epoch }

    /// Takes what a node has counted so far. Ignored where it counts under another epoch.
    mutating func receive(
        _ counts: Counts, of epoch: UInt64, from run: NodeRun, window: Duration, at now: ContinuousClock.Instant
    ) {
        guard epoch == self.epoch else { return }
        var before = Counts()
        if let known = counted[run.node] {
            guard run.boot >= known.boot else { return }
            if run.boot == known.boot { before = known.counts }
        }
        let successes = counts.successes - before.successes
        let failures = counts.failures - before.failures
        // An older report that was overtaken by a newer one.
        guard successes >= 0, failures >= 0, successes + failures > 0 else { return }
        counted[run.node] = (run.boot, counts)
        failuresInRow = successes > 0 ? counts.failuresInRow : failuresInRow + failures
        forget(before: now - window)
        if slices.last.map({ now - $0.begin >= window / Self.slicesPerWindow }) ?? true {
            slices.append(Slice(begin: now))
        }
        slices[slices.count - 1].successes += successes
        slices[slices.count - 1].failures += failures
    }

    /// Why the circuit should open; nil if it need not.
    func verdict(_ policy: BreakerPolicy, at now: ContinuousClock.Instant) -> BreakerCause? {
        if failuresInRow >= policy.failuresInRow { return .failuresInRow(failuresInRow) }
        guard slices.contains(where: { $0.failures > 0 }) else { return nil }
        let recent = slices.filter { now - $0.begin < policy.window }
        let failures = recent.reduce(0) { $0 + $1.failures }
        let calls = recent.reduce(failures) { $0 + $1.successes }
        guard calls >= policy.fewestCalls, failures * 100 >= calls * policy.errorPercent else { return nil }
        return .errorRate(percent: failures * 100 / calls, calls: calls)
    }

    private mutating func forget(before moment: ContinuousClock.Instant) {
        slices.removeAll { $0.begin <= moment }
    }
}

/// One run of one node of the cluster.
public struct NodeRun: Sendable, Hashable, Comparable {
    public var node: UInt64
    public var boot: UInt64

    public init(node: UInt64, boot: UInt64) {
        self.node = node
        self.boot = boot
    }

    public static func < (left: NodeRun, right: NodeRun) -> Bool {
        (left.node, left.boot) < (right.node, right.boot)
    }
}
