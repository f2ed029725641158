import AgentRuntime
import ClusterState
import JSON
import Providers
package import Storage
package import Telemetry
import TextEncoding

/// Records what one attempt at a step does. All content passes the privacy policy here.
public struct StepJournal: Sendable {
    package static let logMessageBytes = 16 << 10
    private static let messageBytes = 256 << 10
    private static let textBytes = 64 << 10
    private static let nameBytes = 256
    private static let errorBytes = 2_000
    private static let toolsPerCall = 1_024
    private static let parametersPerCall = 64

    let recorder: JournalRecorder
    let task: TaskKey
    /// The task's creator.
    let owner: String
    let step: UInt32
    let attempt: UInt32

    private var policy: JournalPolicy { recorder.policy }
    package var recordsPrompts: Bool { policy.recordsPrompts }

    /// - Parameter prompt: evaluated only if prompts are recorded.
    package func record(_ call: ModelCall, prompt: @autoclosure () -> ModelPrompt?) {
        var attempts = call.attempts
        for place in attempts.indices { attempts[place].error = attempts[place].error.map(policy.redact) }
        var entry = finished(.modelCall, name: call.model, status: call.status.rawValue, after: call.duration) { json in
            json.field("provider", call.provider.isEmpty ? nil : call.provider)
            json.field(
                "tokens",
                object: { json in
                    json.field("input", call.usage.input)
                    json.field("output", call.usage.output)
                })
            json.field("cost_usd", decimal: UInt64(clamping: call.cost.amount), digits: 6)
            if let finish = call.finish { json.field("finish_reason", name(of: finish)) }
            if call.finish == .length || call.finish == .contentFilter { json.field("cut_off", true) }
            if call.isReplayed { json.field("replayed", true) }
            if call.isChanged { json.field("changed", true) }
            json.field("provider_attempts", raw: try? AgentJSON.encode(attempts))
            json.field("error", call.error.map { policy.redacted($0, cutTo: Self.errorBytes) })
        }
        if recordsPrompts, !call.isReplayed {
            let prompt = prompt()
            entry.setContent { json in
                json.field("prompt", strings: (prompt?.request.messages ?? []).map { id(of: $0) })
                if let prompt { writeSettings(of: prompt, to: &json) }
                guard let response = call.response else { return }
                json.field("response", object: { write(response, to: &$0) })
            }
        }
        recorder.record(entry, of: task, owner: owner)
    }

    func record(_ call: FinishedToolCall) {
        let status = call.error == nil ? "completed" : "failed"
        var entry = finished(.toolCall, name: call.name, status: status, after: call.duration) { _ in }
        entry.setContent { json in
            let arguments =
                call.arguments.utf8.count <= Self.textBytes ? JSONValue.read(Array(call.arguments.utf8)) : nil
            if let arguments {
                json.field("arguments", raw: policy.redacted(json: arguments.written()))
            } else {
                json.field("arguments", policy.redacted(call.arguments, cutTo: Self.textBytes))
            }
            json.field("result", policy.redacted(call.result, cutTo: Self.textBytes))
            if let error = call.error { json.field("error", policy.redacted(error, cutTo: Self.errorBytes)) }
        }
        recorder.record(entry, of: task, owner: owner)
    }

    /// A line of a worker's log.
    package struct LogLine: Sendable {
        package var number: UInt64 = 0
        package var time = WallTime(microsecondsSince1970: 0)
        package var level: String?
        package var logger: String?
        package var checkpoint: String?
        package var message = ""
        /// How many lines the worker discarded before this one.
        package var dropped = 0

        package init() {}
    }

    /// Recording a line again changes nothing.
    package func record(_ line: LogLine) {
        let id = "\(step).\(attempt).\(Hexadecimal.text(line.number))"
        if line.dropped > 0 {
            let position = JournalEntry.Position(line.time, id: "gap.\(id)")
            recorder.record(
                .gap(at: position, count: line.dropped, reason: "the worker discarded log lines"), of: task,
                owner: owner, logLines: line.dropped)
        }
        var entry = JournalEntry(
            .log, at: JournalEntry.Position(line.time, id: "log.\(id)"), until: line.time, step: step,
            JournalEntry.Summary(attempt: attempt, name: line.logger)
        ) { json in
            json.field("level", line.level)
            json.field("checkpoint", line.checkpoint)
        }
        entry.setContent { $0.field("message", policy.redacted(line.message, cutTo: Self.logMessageBytes)) }
        recorder.record(entry, of: task, owner: owner, logLines: 1)
    }

    /// A log line of the cluster about this attempt.
    package func warn(_ message: String) {
        var line = LogLine()
        // Workers number their lines from 1, and stay far below these.
        line.number = UInt64.random(in: UInt64(UInt32.max)...UInt64.max)
        line.time = recorder.clock()
        line.level = "WARNING"
        line.logger = "amas.gateway"
        line.message = message
        record(line)
    }

    package func record(traceback: String, ofAttemptClaimedAt wall: UInt64) {
        let position = StateJournal.position(ofAttempt: attempt, step: step, claimedWall: wall).supplement
        let text = policy.redacted(traceback, cutTo: Self.textBytes)
        recorder.record(JournalEntry(.supplement, at: position) { $0.field("traceback", text) }, of: task, owner: owner)
    }

    /// Shows the value of a checkpoint that went to the file store.
    package func record(value: [UInt8], ofCheckpointAt position: JournalEntry.Position) {
        var entry = JournalEntry(.supplement, at: position.supplement) { _ in }
        entry.content = policy.content(ofValue: value)
        recorder.record(entry, of: task, owner: owner)
    }

    private func finished(
        _ kind: JournalEntry.Kind, name: String, status: String, after duration: Duration,
        more: (inout JSONWriter) -> Void
    ) -> JournalEntry {
        let end = recorder.clock()
        let start = WallTime(microsecondsSince1970: end.microsecondsSince1970 - Int64(duration / .microseconds(1)))
        let id = "\(kind.rawValue).\(Hexadecimal.text(UInt64.random(in: .min ... .max)))"
        let summary = JournalEntry.Summary(
            attempt: attempt, name: name.isEmpty ? nil : name.cut(toBytes: Self.nameBytes), status: status)
        return JournalEntry(kind, at: JournalEntry.Position(start, id: id), until: end, step: step, summary, more: more)
    }

    private func name(of finish: FinishReason) -> String {
        guard case .other(let word) = finish else { return finish.name }
        return policy.redacted(word, cutTo: Self.nameBytes)
    }

    private func writeSettings(of prompt: ModelPrompt, to json: inout JSONWriter) {
        json.field("tools", strings: prompt.request.describedTools.prefix(Self.toolsPerCall).map { id(of: $0) })
        let parameters = prompt.request.describedParameters.sorted { $0.key < $1.key }
        json.name("parameters")
        json.object { json in
            for (name, value) in parameters.prefix(Self.parametersPerCall) where name.utf8.count <= Self.nameBytes {
                json.name(policy.redact(name))
                json.raw(redacted(value))
            }
        }
        guard !prompt.dropped.isEmpty else { return }
        let dropped = Set(prompt.dropped).sorted().prefix(Self.parametersPerCall)
        json.field("dropped_parameters", strings: dropped.map { policy.redacted($0, cutTo: Self.nameBytes) })
    }

    /// A large value becomes a string with its beginning.
    private func redacted(_ value: JSONValue) -> [UInt8] {
        let text = policy.redacted(json: value.written())
        guard text.count > Self.textBytes else { return text }
        return JSONValue.string(String(decoding: text.prefix(Self.textBytes), as: UTF8.self)).written()
    }

    private func id(of message: ChatMessage) -> String {
        store(message, prefix: "") { write(message, to: &$0) }
    }

    private func id(of tool: ToolDefinition) -> String {
        store(tool, prefix: JournalEntry.Position.toolPrefix) { json in
            json.field("name", tool.name.cut(toBytes: Self.nameBytes))
            json.field("description", policy.redacted(tool.description, cutTo: Self.textBytes))
            json.field("parameters", raw: redacted(tool.parameters))
        }
    }

    /// A conversation repeats its messages and tools in every call, so each is stored once, under the digest of what is
    /// stored.
    private func store(_ part: some Hashable, prefix: String, fields: (inout JSONWriter) -> Void) -> String {
        recorder.record(message: part, of: task, owner: owner) {
            let content = JSONWriter.document { $0.object(fields) }
            var digest = StreamDigest()
            digest.update(content)
            let position = JournalEntry.Position(message: "\(prefix)\(digest.text.prefix(24))")
            var entry = JournalEntry(.promptMessage, at: position) { _ in }
            entry.content = content
            return entry
        }
    }

    private func write(_ message: ChatMessage, to json: inout JSONWriter) {
        json.field("role", message.role.rawValue)
        json.field("text", policy.redacted(message.text, cutTo: Self.messageBytes))
        if let reasoning = message.reasoning, !reasoning.isEmpty {
            json.field("reasoning", policy.redacted(reasoning, cutTo: Self.textBytes))
        }
        let attachments = message.attachmentTypes.map { $0.cut(toBytes: Self.nameBytes) }
        if !attachments.isEmpty { json.field("attachments", strings: attachments) }
        if !message.fileReferences.isEmpty {
            json.field("files", raw: policy.redacted(json: JSONValue.array(message.fileReferences).written()))
        }
        if let id = message.toolCallID { json.field("tool_call_id", id.cut(toBytes: Self.nameBytes)) }
        guard !message.toolCalls.isEmpty else { return }
        json.name("tool_calls")
        json.array(of: message.toolCalls) { json, call in
            json.object { json in
                json.field("id", call.id.cut(toBytes: Self.nameBytes))
                json.field("name", call.name.cut(toBytes: Self.nameBytes))
                json.field("arguments", policy.redacted(call.arguments, cutTo: Self.textBytes))
            }
        }
    }
}
