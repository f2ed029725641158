import APICore
import APISupport
import ClusterState
import FoundationEssentials
import JSON
import Orchestration
import Storage
import SwiftProtobuf
import Workers

/// The document of an export. A task can have a gigabyte of values, so it is written one value at a time. A value that
/// cannot be read aborts the response, so that a client cannot take a part for the whole.
struct TaskExport: Sendable {
    typealias Output = ([UInt8]) async throws -> Void

    static let format = "amas-task-export 1"

    let task: StoredTask
    let jobs: [JobView]
    /// Nil unless the task is a turn.
    let turn: TurnRecording?
    let state: ClusterState
    let work: WorkRoutes
    let memory: RequestMemory?

    func write(to output: Output) async throws {
        let head = Self.openObject { json in
            json.field("format", Self.format)
            json.field("task_id", task.key.id)
            json.field("status", task.status.name)
            json.name("error_details")
            if let failure = task.failure { failure.write(to: &json) } else { json.null() }
        }
        try await output(head + Array(#","steps":["#.utf8))
        for (place, job) in jobs.enumerated() {
            if place > 0 { try await output(Array(",".utf8)) }
            try await write(job, to: output)
        }
        try await output(Array("]}".utf8))
    }

    private func write(_ job: JobView, to output: Output) async throws {
        try await RequestMemory.withPart(of: memory) {
            try await output(try await Problem.offLoop { try await head(of: job) })
        }
        let (rows, messages) = try await Problem.offLoop {
            let rows = state.checkpoints(of: task.key, step: job.record.step).filter { !$0.isApproval }
            return (Self.inStoringOrder(rows), Self.inStoringOrder(state.mailbox(of: task.key)))
        }
        try await write("checkpoints", rows.filter { !$0.record.isModelResponse }, to: output) { view, content in
            JSONWriter.document { json in json.object { view.write(content: content, to: &$0) } }
        }
        try await write("messages", messages, to: output, as: Self.message)
        try await write("model_responses", rows.filter(\.holdsResponse), to: output, as: Self.modelResponse)
        try await output(Array(#","conversation":"#.utf8))
        try await writeConversation(to: output)
        try await output(Array("}".utf8))
    }

    private func writeConversation(to output: Output) async throws {
        guard let turn else { return try await output(Array("null".utf8)) }
        let head = Self.openObject { json in
            json.field("start", raw: [UInt8](turn.start))
            json.field("public", turn.isPublic)
        }
        try await output(head + Array(#","history":["#.utf8))
        var separator: [UInt8] = []
        try await work.forEachItem(before: turn, of: task.key) { item in
            try await output(separator + item)
            separator = Array(",".utf8)
        }
        try await output(Array("]}".utf8))
    }

    private func head(of job: JobView) async throws -> [UInt8] {
        var document = JobDocument(job, lease: nil, in: state)
        try await document.load(in: state, work.tasks, work.values, within: nil)
        let approvals = try await StepApprovals(of: job, in: state)
        return Self.openObject { json in
            json.field("job", raw: document.encoded())
            approvals.write(to: &json, includingOpen: true)
            json.parts(state.streamNotes(ofStep: job.record.step, of: task.key, in: 0..<Int.max))
        }
    }

    /// Writes a further member of an object.
    private func write(
        _ name: String, _ rows: [CheckpointView], to output: Output,
        as encode: @escaping @Sendable (CheckpointView, [UInt8]) throws -> [UInt8]
    ) async throws {
        try await output(Array(#","\#(name)":["#.utf8))
        for (place, row) in rows.enumerated() {
            if place > 0 { try await output(Array(",".utf8)) }
            try await RequestMemory.withPart(of: memory) {
                try await output(try await Problem.offLoop { try encode(row, try await content(of: row.record)) })
            }
        }
        try await output(Array("]".utf8))
    }

    private func content(of row: CheckpointRecord) async throws -> [UInt8] {
        if row.details.hasFile { return try await work.values.checkpoint(row.details.file, of: task.key) }
        return row.value.isEmpty ? [] : try await state.bytes(of: row.value)
    }

    private static func message(_ view: CheckpointView, envelope: [UInt8]) -> [UInt8] {
        JSONWriter.document { json in
            json.object { json in
                json.field("topic", view.record.message.topic)
                json.field("value", slice: RawJSON.member("value", of: envelope))
                json.field("sent_by", view.record.message.sentBy)
            }
        }
    }

    private static func modelResponse(_ view: CheckpointView, content: [UInt8]) throws -> [UInt8] {
        let stored = try StoredModelResponse(serializedBytes: content)
        let body = String(decoding: try stored.body.decoded(), as: UTF8.self)
        let caller = view.record.details.modelCaller
        return JSONWriter.document { json in
            json.object { json in
                json.field("name", view.name)
                json.field("sequence", view.record.sequence)
                json.field("content_type", stored.isStream ? "text/event-stream" : "application/json")
                json.field("body", body)
                json.field("provider", stored.provider)
                json.field("model", stored.model)
                json.field("checkpoint", caller.checkpoint)
                json.field("branch", caller.branch)
                json.field("superseded", caller.isSuperseded)
            }
        }
    }

    private static func inStoringOrder(_ rows: [CheckpointView]) -> [CheckpointView] {
        rows.sorted { $0.record.sequence < $1.record.sequence }
    }

    /// An object without its closing brace.
    private static func openObject(_ members: (inout JSONWriter) -> Void) -> [UInt8] {
        var bytes = JSONWriter.document { $0.object(members) }
        bytes.removeLast()
        return bytes
    }
}
