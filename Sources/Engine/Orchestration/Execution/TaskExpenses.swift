import AgentRuntime
import ClusterState
import SwiftProtobuf
import Synchronization

/// What the models cost that the steps of one run ask, until it stands in the log.
///
/// It keeps a task within its budget: a call takes a share of what is left with it, and gives back what it has not spent, so that
/// steps side by side cannot each spend the whole. And a step that comes to no result has cost something all the same.
final class TaskExpenses: Sendable {
    private struct State {
        /// Steps that run: each may want to ask.
        var running: Set<UInt32> = []
        /// Micro-dollars that a call under way may cost, by its step.
        var reserved: [UInt32: UInt64] = [:]
        var spent: [UInt32: StepUsage] = [:]
        /// The bookings of costs that no command carries yet.
        var bookings: [UInt32: Booking] = [:]
    }

    private let state = Mutex(State())

    func begin(_ step: UInt32) { state.withLock { _ = $0.running.insert(step) } }
    func end(_ step: UInt32) { state.withLock { _ = $0.running.remove(step) } }

    /// The share of a step that is about to ask, in micro-dollars. It lasts until `add`.
    /// - Parameter left: of the budget, as the log knows it.
    /// - Returns: nil while calls of other steps may still cost all that there is.
    func reserve(for step: UInt32, of left: UInt64) -> UInt64? {
        state.withLock { state in
            let spent = state.spent.values.reduce(0) { $0 + $1.costMicroUsd }
            let reserved = state.reserved.values.reduce(0, +)
            let free = left - min(left, spent + reserved)
            if free == 0, reserved > 0 { return nil }
            let share = free / UInt64(max(1, state.running.subtracting(state.reserved.keys).count))
            state.reserved[step] = share
            return share
        }
    }

    func add(_ outcome: ReasoningOutcome, of step: UInt32) {
        state.withLock { state in
            state.reserved[step] = nil
            var usage = state.spent[step] ?? StepUsage()
            usage.provider = outcome.answer?.provider ?? outcome.attempts.last?.provider ?? usage.provider
            usage.model = outcome.answer?.model ?? usage.model
            usage.inputTokens += UInt64(max(0, outcome.tokens.input))
            usage.outputTokens += UInt64(max(0, outcome.tokens.output))
            usage.costMicroUsd += UInt64(max(0, outcome.costMicroUSD))
            state.spent[step] = usage
        }
    }

    func spent(by step: UInt32) -> StepUsage? { state.withLock { $0.spent[step] } }

    func hold(_ booking: Booking?, for step: UInt32) { state.withLock { $0.bookings[step] = booking } }

    func takeBooking(of step: UInt32) -> Booking? { state.withLock { $0.bookings.removeValue(forKey: step) } }

    /// A checkpoint has taken this much to the log. The step keeps an entry, so that its result books only the rest.
    func subtract(_ booked: StepUsage, from step: UInt32) {
        state.withLock { state in
            var usage = StepUsage()
            if let spent = state.spent[step], spent != booked { usage = spent }
            usage.inputTokens -= min(usage.inputTokens, booked.inputTokens)
            usage.outputTokens -= min(usage.outputTokens, booked.outputTokens)
            usage.costMicroUsd -= min(usage.costMicroUsd, booked.costMicroUsd)
            state.spent[step] = usage
        }
    }

    /// It stands in the log.
    func book(_ step: UInt32) { state.withLock { $0.spent[step] = nil } }

    /// What no result has taken along to the log, in the order of the steps.
    var unbooked: [(step: UInt32, usage: StepUsage)] {
        state.withLock { $0.spent.sorted { $0.key < $1.key } }.map { ($0.key, $0.value) }
    }
}
