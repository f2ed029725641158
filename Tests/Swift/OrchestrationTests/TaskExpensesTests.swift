import AgentRuntime
import ClusterState
import Testing

@testable import Orchestration

@Suite("What the models of a task may cost")
struct TaskExpensesTests {
    private func outcome(_ cost: Int64) -> ReasoningOutcome {
        ReasoningOutcome(answer: nil, attempts: [], costMicroUSD: cost)
    }

    @Test("a step alone may spend all that is left, round after round")
    func alone() {
        let expenses = TaskExpenses()
        expenses.begin(0)
        #expect(expenses.reserve(for: 0, of: 100) == 100)
        expenses.add(outcome(30), of: 0)
        #expect(expenses.reserve(for: 0, of: 100) == 70)
        expenses.add(outcome(70), of: 0)
        #expect(expenses.reserve(for: 0, of: 100) == 0, "what costs nothing may still be asked")
        expenses.add(outcome(0), of: 0)
        #expect(expenses.spent(by: 0)?.costMicroUsd == 100)
    }

    @Test("steps side by side share what is left, and who finds nothing waits for what others give back")
    func shared() {
        let expenses = TaskExpenses()
        for step in 0..<3 { expenses.begin(UInt32(step)) }
        #expect(expenses.reserve(for: 0, of: 90) == 30)
        #expect(expenses.reserve(for: 1, of: 90) == 30)
        expenses.end(2)
        expenses.add(outcome(10), of: 0)
        #expect(expenses.reserve(for: 0, of: 90) == 50, "step 1 holds 30, and 10 are gone")
        expenses.begin(2)
        #expect(expenses.reserve(for: 2, of: 90) == nil)
        expenses.add(outcome(0), of: 1)
        #expect(expenses.reserve(for: 2, of: 90) == 15, "step 1 may want as much")
    }

    @Test("whatever the rounds cost within their shares, all of them stay within the budget")
    func bound() {
        var random = SystemRandomNumberGenerator()
        for _ in 0..<200 {
            let (expenses, budget) = (TaskExpenses(), UInt64.random(in: 0...1_000, using: &random))
            var (total, open): (UInt64, [UInt32: UInt64]) = (0, [:])
            for step in UInt32(0)..<5 { expenses.begin(step) }
            for _ in 0..<100 {
                let step = UInt32.random(in: 0..<5, using: &random)
                if let share = open.removeValue(forKey: step) {
                    let cost = UInt64.random(in: 0...share, using: &random)
                    total += cost
                    expenses.add(outcome(Int64(cost)), of: step)
                } else {
                    open[step] = expenses.reserve(for: step, of: budget)
                }
                #expect(total + open.values.reduce(0, +) <= budget)
            }
        }
    }
}
