import AgentRuntime
import AnalysisKit
import ClusterState
import SwiftProtobuf

/// The checkpoints and approval requests of a step that this node runs.
struct StepCheckpoints: CheckpointLog {
    let run: TaskRun
    let ordinal: UInt32

    private var holder: StepHolder { run.holder(ofStep: ordinal) }

    func read(_ name: String) async throws(AgentError) -> [UInt8]? {
        let state = run.cluster.state
        guard let value = state.checkpoint(name, of: run.key, step: ordinal)?.value else { return nil }
        // An earlier run has booked its cost, which the step's result will list too.
        run.expenses.subtract(StepUsage(), from: ordinal)
        guard let bytes = await state.reading({ try? $0.content(of: value) }) else {
            throw run.isOurs
                ? .unavailable(reason: "this node cannot read checkpoint \(name)", mayPass: true) : .cancelled
        }
        return bytes
    }

    func save(_ name: String, _ value: [UInt8]) async throws(AgentError) {
        var command = CheckpointSaved()
        (command.holder, command.name, command.value) = (holder, name, Payload(bytes: value))
        if let usage = run.expenses.spent(by: ordinal), usage != StepUsage() { command.usage = usage }
        try await commit(.checkpointSaved(command), "checkpoint \(name)")
        run.expenses.subtract(command.usage, from: ordinal)
    }

    func requireApproval(_ name: String, subject: String, details: [UInt8]) async throws(AgentError) {
        let details = Payload(bytes: details)
        let known = run.cluster.state.checkpoint(name, of: run.key, step: ordinal, isApproval: true)
        if let known, !known.approvedBy.isEmpty, known.value.sha256 == details.sha256 { return }
        let command = ApprovalRequested.with {
            ($0.holder, $0.name, $0.subject, $0.details) = (holder, name, subject, details)
        }
        try await commit(.approvalRequested(command), "the approval request")
        throw .needsApproval(subject: subject)
    }

    private func commit(_ body: Command.OneOf_Body, _ subject: String) async throws(AgentError) {
        switch await run.commit(body) {
        case .committed: break
        case .refused(let reason):
            await run.bookCost(ofRunningStep: ordinal)
            throw .unavailable(reason: "\(subject) was rejected: \(reason)", mayPass: false)
        case .taken, .stopped: throw .cancelled
        }
    }
}
