import Testing

@testable import Providers

@Suite("When a circuit should open")
struct BreakerTallyTests {
    private let start = ContinuousClock.now
    private let policy = BreakerPolicy()

    private func run(_ node: UInt64, boot: UInt64 = 1) -> NodeRun { NodeRun(node: node, boot: boot) }

    /// Tells of one more outcome after the other, as each node would.
    private func tally(_ outcomes: [(node: UInt64, isSuccess: Bool)], every pause: Duration = .zero) -> BreakerTally {
        var tally = BreakerTally(epoch: 7)
        var counts: [UInt64: BreakerTally.Counts] = [:]
        for (place, outcome) in outcomes.enumerated() {
            counts[outcome.node, default: .init()].add(isSuccess: outcome.isSuccess)
            tally.receive(
                counts[outcome.node] ?? .init(), of: 7, from: run(outcome.node), window: policy.window,
                at: start + pause * place)
        }
        return tally
    }

    @Test("five failures in a row open it, on whatever nodes they are")
    func inRow() {
        let four: [(node: UInt64, isSuccess: Bool)] = [(1, false), (2, false), (3, false), (1, false)]
        #expect(tally(four).verdict(policy, at: start) == nil)
        #expect(tally(four + [(2, false)]).verdict(policy, at: start) == .failuresInRow(5))
        #expect(
            tally(four + [(2, true), (2, false)]).verdict(policy, at: start) == nil, "a success anywhere ends the row")
    }

    @Test("half of at least ten calls within a minute open it")
    func rate() {
        let mixed: [(node: UInt64, isSuccess: Bool)] = (0..<10).map { (call: UInt64) in
            (1 + call % 3, call.isMultiple(of: 2))
        }
        #expect(tally(mixed).verdict(policy, at: start) == .errorRate(percent: 50, calls: 10))
        #expect(tally(Array(mixed.dropFirst())).verdict(policy, at: start) == nil, "nine calls say nothing")
        #expect(
            tally([(1, true), (1, true)] + mixed).verdict(policy, at: start) == nil, "five of twelve is less than half")
        #expect(
            tally(mixed, every: .seconds(15)).verdict(policy, at: start + .seconds(135)) == nil, "that was long ago")
    }

    @Test("a report that is lost or comes late changes nothing in the end")
    func lossAndOrder() {
        var counts: [BreakerTally.Counts] = [.init()]
        for _ in 0..<5 {
            var next = counts[counts.count - 1]
            next.add(isSuccess: false)
            counts.append(next)
        }
        var tally = BreakerTally(epoch: 1)
        for number in [2, 1, 5, 4, 5] {
            tally.receive(counts[number], of: 1, from: run(1), window: policy.window, at: start)
        }
        #expect(tally.failuresInRow == 5)
    }

    @Test("what was counted under another epoch of the circuit does not count")
    func epochs() {
        var failures = BreakerTally.Counts()
        for _ in 0..<9 { failures.add(isSuccess: false) }
        var tally = BreakerTally(epoch: 2)
        for epoch in [0, 1, 3] as [UInt64] {
            tally.receive(failures, of: epoch, from: run(epoch), window: policy.window, at: start)
        }
        #expect(tally.failuresInRow == 0)
    }

    @Test("a node that starts again counts from the beginning")
    func boots() {
        var tally = BreakerTally(epoch: 1)
        var counts = BreakerTally.Counts()
        for _ in 0..<3 { counts.add(isSuccess: false) }
        tally.receive(counts, of: 1, from: run(1, boot: 1), window: policy.window, at: start)
        tally.receive(counts, of: 1, from: run(1, boot: 2), window: policy.window, at: start)
        tally.receive(counts, of: 1, from: run(1, boot: 1), window: policy.window, at: start)
        #expect(tally.failuresInRow == 6, "the run before has ended, and is heard late")
        for boot in UInt64(3)...100 {
            tally.receive(counts, of: 1, from: run(1, boot: boot), window: policy.window, at: start)
        }
        #expect(tally.counted.count == 1)
    }
}
