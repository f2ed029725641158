import TestSupport
import Testing

@testable import Providers

/// These tests compute for seconds, which on the concurrency pool would make other tests' requests time out.
@MainActor
@Suite("Budgets that three nodes share", .serialized, .timeLimit(.minutes(5)))
struct BudgetKeeperTests {
    private let limit = BudgetSimulation.limit

    @Test(
        "any burst ends within the bound, every call is decided, and none is refused early", arguments: [false, true])
    func burst(hasPartition: Bool) {
        for seed in 0..<UInt64(TestSize.isFull ? 320 : 40) {
            var world = BudgetSimulation(seed: seed)
            var random = SplitMix64(seed: ~seed)
            let largest = limit >> Int64.random(in: 0...6, using: &random)
            let busyNodes = Int.random(in: 1...3, using: &random)
            let start = Int.random(in: 0..<200, using: &random)
            var demand = 4 * limit
            var steps = 0
            while demand > 0 || !world.isIdle, steps < 50_000 {
                world.cutOff = hasPartition && (start..<start + 2_000).contains(steps) ? 0 : nil
                if demand > 0, Bool.random(using: &random) {
                    let worstCase = Int64.random(in: (largest / 2)...largest, using: &random)
                    demand -= worstCase
                    world.submit(worstCase: worstCase, at: Int.random(in: 0..<busyNodes, using: &random))
                }
                world.step(at: Int.random(in: 0..<3, using: &random))
                steps += 1
            }
            let margin = max(3 * world.largestCall, hasPartition ? limit / 10 : 0)
            let (isIdle, spent, firstRefusal) = (world.isIdle, world.spent, world.spentAtFirstRefusal ?? limit)
            #expect(isIdle, "seed \(seed)")
            #expect(spent <= limit + margin, "seed \(seed)")
            #expect(firstRefusal >= limit, "seed \(seed)")
        }
    }

    @Test("a budget holds while nodes crash with running calls", arguments: 0..<20)
    func crashes(seed: Int) {
        var world = BudgetSimulation(seed: UInt64(seed))
        for round in 0..<12 {
            for _ in 0..<40 { world.submit(worstCase: limit / 100, at: round % 3) }
            for number in 0..<150 { world.step(at: number % 3) }
            world.crashAndRestart(round % 3)
        }
        let spent = world.spent
        #expect(spent > limit / 2 && spent <= limit + 3 * limit / 100)
    }

    @Test("two nodes spend the whole budget while the third is down", arguments: 0..<8)
    func deadNode(seed: Int) {
        var world = BudgetSimulation(seed: UInt64(seed))
        world.cutOff = 2
        for number in 0..<300 { world.submit(worstCase: limit / 100, at: number % 2) }
        for number in 0..<50_000 where !world.isIdle { world.step(at: number % 2) }
        let isIdle = world.isIdle
        let spent = world.spent
        #expect(isIdle && spent >= limit)
    }

    @Test("cheap calls with a large worst case need no log")
    func withoutConsensus() throws {
        var world = BudgetSimulation(seed: 0)
        for _ in 0..<30 {
            world.submit(worstCase: limit / 2, at: 0)
            try #require(world.nodes[0].running.count == 1)
            world.finishCall(at: 0, cost: limit / 1_000)
        }
    }

    @Test("idle nodes remove their shares from the log")
    func cleanup() {
        var world = BudgetSimulation(seed: 0)
        for number in 0..<30 { world.submit(worstCase: limit / 10, at: number % 2) }
        for number in 0..<6_000 { world.step(at: number % 3) }
        let counts = world.states.map(\.documents.count)
        #expect(counts.max() == 2 && counts.last == 0)
        let activities = world.nodes.map(\.keeper.activities.count)
        #expect(activities == [0, 0, 0])
    }

    @Test("a payer's queue is bounded")
    func fullQueue() {
        var keeper = BudgetKeeper(node: 0)
        let call = CallReservation(payer: BudgetSimulation.payer, worstCase: Spending(), expected: Spending())
        let waiter = BudgetKeeper.Waiter(call: call, quotas: [], since: .now, resume: { _ in })
        let tickets = (0...BudgetKeeper.waitersPerPayer).compactMap { _ in keeper.enqueue(waiter) }
        #expect(tickets.count == BudgetKeeper.waitersPerPayer)
    }
}
