import AgentRuntime
package import ClusterState
import SwiftProtobuf

extension Aggregation {
    /// The end of the task, if no step but this one is open.
    /// - Parameter report: nil for a step that is skipped.
    package static func finishIfLast(
        _ ordinal: UInt32?, _ report: StepReport?, of key: TaskKey, in state: ClusterState
    ) async throws(PayloadError) -> Finish? {
        let steps = state.steps(of: key)
        guard let task = state.task(key), steps.allSatisfy({ $0.ordinal == ordinal || $0.status?.isSettled == true })
        else { return nil }
        var found: [UInt32: [UInt8]] = [:]
        if steps.contains(where: { $0.ordinal != ordinal }) {
            found = try await state.reading { state in
                Result { () throws(PayloadError) in try Self.results(of: steps, besides: ordinal, in: state) }
            }.get()
        }
        let all = parts(of: steps, results: found, ending: ordinal, with: report)
        return Aggregation.finish(all, resultLimitBytes: task.record.resultLimitBytes)
    }

    @inline(never)
    private static func parts(
        of steps: [StepView], results found: [UInt32: [UInt8]], ending ordinal: UInt32?, with report: StepReport?
    ) -> [Part] {
        steps.map { step -> Aggregation.Part in
            if step.ordinal == ordinal {
                return .init(
                    step: step.plan.id, agent: step.plan.agent, outcome: report?.outcome ?? .skipped,
                    result: report?.result, failure: report?.failure)
            }
            guard step.status == .completed else {
                return .init(
                    step: step.plan.id, agent: step.plan.agent, outcome: step.status == .failed ? .failed : .skipped,
                    failure: step.record?.failure)
            }
            return .init(
                step: step.plan.id, agent: step.plan.agent, outcome: .completed,
                result: found[step.ordinal].flatMap { try? AgentJSON.decode(AgentResult.self, from: $0) })
        }
    }

    /// What completed steps have brought. Blocks on the disk.
    private static func results(
        of steps: [StepView], besides ordinal: UInt32?, in state: ClusterState
    ) throws(PayloadError) -> [UInt32: [UInt8]] {
        var results: [UInt32: [UInt8]] = [:]
        for step in steps where step.ordinal != ordinal && step.status == .completed {
            guard let result = step.record?.result else { continue }
            results[step.ordinal] = try state.content(of: result)
        }
        return results
    }
}
