package import ClusterState
import FoundationEssentials
package import Telemetry
import TextEncoding
import Tracing

// The spans of agents, with the names of OpenTelemetry's GenAI conventions.

extension TaskKey {
    /// The value of `gen_ai.conversation.id`. It is not the conversation's key, which may identify a person.
    func conversationID(incarnation: UInt64?) -> String {
        incarnation.map { "conversation_\(Hexadecimal.text($0))" } ?? id
    }
}

extension SpanAttributes {
    /// - Parameter version: empty for none.
    init(operation: String, agent: String, version: String = "", task: TaskKey, conversation: UInt64? = nil) {
        self = [
            "gen_ai.operation.name": .string(operation), "gen_ai.agent.id": .string(agent),
            "gen_ai.agent.name": .string(agent), "amas.task.id": .string(task.id),
            "gen_ai.conversation.id": .string(task.conversationID(incarnation: conversation)),
        ]
        guard !version.isEmpty else { return }
        self["gen_ai.agent.version"] = version
        self["amas.version"] = version
    }
}

extension JobRecord {
    /// The span of the worker's attempt. Every node derives the same ID from the lease. Nil without a lease or a trace.
    package func attemptTrace(of spec: TaskSpec) -> Telemetry.TraceContext? {
        guard kindCode != .dryReplay else { return nil }
        var trace = spec.trace
        trace.spanID = lease.sha256.prefix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
        return Telemetry.TraceContext(trace)
    }
}

extension JobView {
    /// The parent of the worker's spans and of its child tasks.
    package var trace: Telemetry.TraceContext? {
        record.attemptTrace(of: task.spec) ?? Telemetry.TraceContext(task.spec.trace)
    }

    /// Records a tool that the worker has run as this checkpoint.
    package func recordSpan(
        ofTool tool: String, callID: String?, _ checkpoint: CheckpointDetails, in state: ClusterState
    ) {
        let agent = task.spec.steps[Int(record.step)].agent
        let end: SpanTime = checkpoint.endedWall == 0 ? .ago(.zero) : SpanTime(wall: checkpoint.endedWall)
        let start = checkpoint.startedWall == 0 ? end : SpanTime(wall: checkpoint.startedWall)
        guard let span = trace?.startSpan("execute_tool \(tool)", at: start) else { return }
        var attributes = SpanAttributes(
            operation: "execute_tool", agent: agent, version: record.lease.version, task: task.key,
            conversation: state.incarnation(ofTask: task.key, task.spec))
        attributes["gen_ai.tool.name"] = tool
        attributes["gen_ai.tool.call.id"] = callID
        span.attributes = attributes
        span.end(errorType: checkpoint.contentCode == .error ? "failed" : nil, at: end)
    }
}

extension EndedAttempt {
    /// The span comes from the log, so an attempt has one even if its worker has died.
    package func recordSpan() {
        guard let trace = job.attemptTrace(of: spec), trace.isSampled, let parent = SpanID(rawValue: spec.trace.spanID)
        else { return }
        let step = spec.steps[Int(job.step)]
        let claimed = job.lease.claimedWall
        guard let span = trace.startOwnSpan("invoke_agent \(step.agent)", under: parent, at: SpanTime(wall: claimed))
        else { return }
        var attributes = SpanAttributes(
            operation: "invoke_agent", agent: step.agent, version: job.lease.version, task: task,
            conversation: conversation)
        let waitedSeconds = Double(claimed - min(claimed, job.offeredWall)) / 1_000_000
        attributes["amas.step"] = step.id
        attributes["amas.attempt"] = Int(job.claims)
        attributes["amas.outcome"] = status.name
        attributes["amas.queue.name"] = job.queue
        attributes["amas.queue.wait_seconds"] = waitedSeconds
        attributes["amas.worker"] = job.lease.worker
        span.attributes = attributes
        span.end(errorType: status.isError ? status.name : nil, at: SpanTime(wall: endedWall))
    }

    /// The names are those of the journal.
    private var status: (name: String, isError: Bool) { Self.statuses[outcome] ?? ("interrupted", true) }

    private static let statuses: [NoteCode: (name: String, isError: Bool)] = [
        .attemptCompleted: ("completed", false), .attemptWaiting: ("waiting", false),
        .attemptReleased: ("released", false), .attemptFailed: ("failed", true), .attemptLost: ("lost", true),
    ]
}

extension DefaultTracerClock.Timestamp {
    fileprivate init(wall microseconds: UInt64) { self.init(nanosecondsSinceEpoch: microseconds &* 1_000) }
}
