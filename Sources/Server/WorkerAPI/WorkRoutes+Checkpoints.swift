import APICore
import APISupport
import Access
import ClusterState
import FoundationEssentials
import JSON
import Orchestration
import Storage
import SwiftProtobuf
import Telemetry
import Workers

extension WorkRoutes {
    /// A page ends with the checkpoint that takes it past this.
    private static let checkpointPageBytes = 1 << 20
    /// A larger value is fetched by itself, when the replay reaches it.
    private static let listedValueBytes: UInt64 = 256 << 10
    private static let partsPerPage = 5_000

    // MARK: Storing

    /// `POST /api/v1/work/checkpoint`
    func checkpoint(_ call: Call) async throws(Problem) -> Answer { try await checkpoint(call, isBatched: false) }

    func checkpoint(_ call: Call, isBatched: Bool) async throws(Problem) -> Answer {
        let known = [
            "lease", "name", "value", "error", "pending", "call", "started", "ended", "tool", "tool_call_id",
            "cancel_child", "once", "directory",
        ]
        let body = try JSONNode.object(call.body, fields: known, limits, opaque: ["value", "error"])
        var fields = BodyFields(body)
        let text = fields.requiredText("lease", Self.leaseBytes)
        var command = CheckpointSaved()
        command.name = fields.requiredText("name", 1...Limits.version1.checkpointNameBytes)
        var details = Self.details(of: body, &fields)
        let times = (started: fields.secondsOfLease("started"), ended: fields.secondsOfLease("ended"))
        let tool = fields.text("tool", 1...Limits.version1.checkpointNameBytes)
        let toolCallID = fields.text("tool_call_id", 1...Limits.version1.checkpointNameBytes)
        let child = fields.text("cancel_child", 1...Limits.version1.identifierBytes)
        if child != nil, details.contentCode != .value { fields.refuse("cancel_child", "needs a value") }
        if body["directory"] != nil, details.contentCode == .pending {
            fields.refuse("directory", "needs a value or an error")
        }
        try fields.check()
        if let snapshot = body["directory"] { details.directory = try DirectorySnapshot(checkpointField: snapshot) }
        let step = try await lease(text, call)
        let job = step.job
        if details.hasDirectory { try cluster.state.require(version: ClusterState.directoriesSince, for: "directory") }
        if details.onceCode != .unspecified {
            try cluster.state.require(version: ClusterState.onceCheckpointsSince, for: "once")
        }
        if let child {
            try cluster.state.require(version: ClusterState.agentControlSince, for: "cancel_child")
            try await Problem.reporting { try await step.requireChild(child) }
            command.cancelledChild = child
        }
        // Protocol 1 returns the stored value, so a small batch could have a huge response.
        if isBatched { try await Problem.reporting { try step.requireProtocolTwo(for: "a checkpoint in a batch") } }
        let content = (body["value"] ?? body["error"]).map { call.body[$0.range] } ?? []
        try Self.checkSize(of: content, "one checkpoint")
        guard job.record.lease.isProtocolTwo else {
            guard details == CheckpointDetails() else { throw .invalid("value", "is all that protocol 1 can store") }
            let first = try await Problem.reporting {
                try await step.storeEchoing(Array(content), as: command, counting: checkpoints)
            }
            return .json { json in
                json.field("name", command.name)
                json.field("value", raw: first)
            }
        }
        details.startedWall = times.started.map(job.wall) ?? 0
        details.endedWall = times.ended.map(job.wall) ?? 0
        command.details = details
        // A repeated request finds the name filled.
        let endsTool =
            tool != nil && details.contentCode != .pending
            && (step.checkpoint(named: command.name)?.details.contentCode ?? .pending) == .pending
        let isStored = try await Problem.reporting {
            try await step.store(Array(content), as: command, counting: checkpoints)
        }
        if let tool, endsTool, isStored {
            job.recordSpan(ofTool: tool, callID: toolCallID, details, in: cluster.state)
        }
        return .json { json in
            json.field("name", command.name)
            json.field("value", raw: nil)
            json.field("stored", isStored)
            if cluster.state.task(job.task.key)?.status == .cancelling { json.field("cancelling", true) }
        }
    }

    private static func details(of body: JSONNode, _ fields: inout BodyFields) -> CheckpointDetails {
        var details = CheckpointDetails()
        details.call = fields.text("call", 0...Limits.version1.callBytes) ?? ""
        if let error = body["error"] {
            details.contentCode = .error
            let limit = Limits.version1.noteValueBytes
            if case .object = error.value, error.range.count <= limit {
            } else {
                fields.refuse("error", "must be an object of at most \(limit) bytes")
            }
        }
        if let isPending = fields.flag("pending") {
            details.contentCode = .pending
            if !isPending { fields.refuse("pending", "must be true") }
        }
        switch (fields.text("once", 1...Limits.version1.identifierBytes), details.contentCode) {
        case (nil, _): break
        case ("started", .pending): details.onceCode = .started
        case ("unknown", .error): details.onceCode = .unknown
        default: fields.refuse("once", "must be started with pending, or unknown with an error")
        }
        switch ["value", "error", "pending"].count(where: { body[$0] != nil }) {
        case 0: fields.require("value")
        case 1: break
        default: fields.refuse("value", "give exactly one of value, error and pending")
        }
        return details
    }

    // MARK: Reading

    /// `POST /api/v1/work/checkpoints`
    func listCheckpoints(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: ["lease", "cursor", "parts_from"])
        let text = fields.requiredText("lease", Self.leaseBytes)
        let cursor = fields.text("cursor", 1...Limits.version1.checkpointNameBytes)
        let firstPart = fields.integer("parts_from", 0...Int64(StreamLimits.partsPerTask)).map { Int($0) }
        try fields.check()
        let step = try await readingLease(text, call)
        let state = try await recordedStep(of: step.job)?.state ?? cluster.state
        let approvals = try await StepApprovals(of: step.job, in: state, includesDecided: cursor == nil)
        var page: [(view: CheckpointView, json: [UInt8]?)] = []
        var bytes = 0
        var next: String?
        for view in state.checkpoints(of: step.key, step: step.token.step, after: cursor ?? "") {
            guard bytes < Self.checkpointPageBytes else {
                next = page.last?.view.name
                break
            }
            let value = view.record.value
            let isListed = !value.isEmpty && value.length <= Self.listedValueBytes
            page.append((view, isListed ? try await state.bytes(of: value) : nil))
            bytes +=
                view.name.utf8.count + view.record.details.call.utf8.count + (isListed ? Int(value.length) : 0) + 64
        }
        return .json { json in
            json.name("checkpoints")
            json.array(of: page) { json, element in json.object { element.view.write(content: element.json, to: &$0) } }
            approvals.write(to: &json, includingOpen: step.job.isDryReplay)
            json.field("next_cursor", next)
            guard let firstPart else { return }
            let notes = state.streamNotes(
                ofStep: step.token.step, of: step.key, in: firstPart..<(firstPart + Self.partsPerPage))
            json.parts(notes)
            json.field("more_parts", notes.count == Self.partsPerPage)
        }
    }

    /// `POST /api/v1/work/value`
    func readValue(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: ["lease", "name"])
        let text = fields.requiredText("lease", Self.leaseBytes)
        let name = fields.requiredText("name", 1...Limits.version1.checkpointNameBytes)
        try fields.check()
        let step = try await readingLease(text, call)
        // Another node may have stored it a moment ago.
        let live = try await newest()
        let state = try await recordedStep(of: step.job)?.state ?? live
        guard let stored = state.checkpoint(name, of: step.key, step: step.token.step),
            stored.details.contentCode == .value, !stored.isModelResponse
        else {
            guard step.token.readableJob(in: live) != nil else { throw Problem(step.staleLease) }
            throw Problem(.notFound, "the step has no value under this name")
        }
        guard stored.details.hasFile else { return .json(try await state.bytes(of: stored.value)) }
        return .json(try await Problem.offLoop { try await values.checkpoint(stored.details.file, of: step.key) })
    }
}

extension CheckpointView {
    /// - Parameter content: nil if it is too large for a page.
    func write(content: [UInt8]?, to json: inout JSONWriter) {
        let details = record.details
        json.field("name", name)
        json.field("call", details.call.isEmpty ? nil : details.call)
        json.field("sequence", record.sequence)
        if record.isDiscarded { json.field("discarded", true) }
        if record.followsDroppedMessage { json.field("follows_dropped_message", true) }
        if details.hasDirectory {
            json.field("directory", object: { $0.field("packs", strings: details.directory.packs) })
        }
        switch details.onceCode {
        case .started: json.field("once", "started")
        case .unknown: json.field("once", "unknown")
        case .settled: json.field("once", "settled")
        case .unspecified, .UNRECOGNIZED: break
        }
        switch details.contentCode {
        case .value where content == nil: json.field("value_bytes", max(record.value.length, details.file.length))
        case .value: json.field("value", raw: content)
        case .error: json.field("error", raw: content)
        case .pending, .UNRECOGNIZED: json.field("pending", true)
        }
    }
}

extension JSONWriter {
    mutating func parts(_ notes: [(part: String, note: String)]) {
        name("parts")
        array(of: notes) { json, element in
            json.object { json in
                json.field("name", element.part)
                json.field("note", element.note)
            }
        }
    }
}
