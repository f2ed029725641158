import APICore
import APISupport
import Access
import ClusterState
import JSON
import Orchestration
import Storage
import SwiftProtobuf
import Telemetry

extension ConversationRoutes {
    func retry(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: ["task_id"])
        let id = fields.text("task_id", 1...Limits.version1.identifierBytes)
        try fields.check()
        return try await submission.retryTurn(id, of: findReadable(call), call)
    }

    func change(_ call: Call) async throws(Problem) -> Answer {
        let body = try JSONNode.object(
            call.body, fields: ["revision", "state", "history"], limits, opaque: ["state", "history"])
        guard let revision = body["revision"]?.stringValue.flatMap({ UInt64($0) }) else {
            throw .invalid("revision", "must be the revision that GET has returned for the conversation, as a string")
        }
        if let state = body["state"], call.body[state.range.lowerBound] != UInt8(ascii: "{") {
            throw .invalid("state", "must be an object, not \(state.typeName)")
        }
        var command = ConversationChanged()
        command.observedRevision = revision
        command.change = try ConversationChange(
            state: body["state"], items: body["history"], named: "history", in: call.body,
            remedy: "; keep only the newest items")
        command.change.replacesHistory = body["history"] != nil
        guard command.change.hasState || command.change.replacesHistory else {
            throw .invalid("state", "give state, history or both")
        }
        try cluster.state.require(version: ClusterState.chatsSince, for: "changing a conversation")
        let found = try await findReadable(call)
        command.name = found.record.name
        try await refuseRedactedText(in: call.body, of: found, includingHistory: command.change.replacesHistory)
        try await createDigestKey()
        _ = try await reader.load(command.name, tenant: call.tenant)
        _ = try await outcome(of: .conversationChanged(command), for: call)
        return try await readConversation(call)
    }

    /// Reads are redacted, so writing back what was read would replace the real values with their placeholders.
    private func refuseRedactedText(in body: [UInt8], of found: FoundConversation, includingHistory: Bool)
        async throws(Problem)
    {
        try await Problem.offLoop {
            var redacted: Set<String> = []
            func note(_ json: [UInt8]) {
                _ = RawJSON.replacingStrings(in: json) { text in
                    let shown = privacy.redact(text)
                    if shown != text { redacted.insert(shown) }
                    return text
                }
            }
            note(try await found.state.bytes(of: found.record.state))
            var position = 0
            // The history of a lost conversation may be unreadable, and apply refuses the change.
            while includingHistory, !found.isLost, position < found.record.historyLength {
                let items = try await HistoryPage.read(found, start: position, limit: nil, with: reader).items
                items.forEach(note)
                position += max(1, items.count)
            }
            var repeated: String?
            _ = RawJSON.replacingStrings(in: body) { text in
                if redacted.contains(text) { repeated = text }
                return text
            }
            guard let repeated else { return }
            throw Problem.invalid(
                "body",
                "\"\(repeated.prefix(80))\" is the redacted form of a stored text; give the real text, or change or remove it"
            )
        }
    }

    /// `GET /api/v1/tasks/{task_id}/conversation`
    func readConversationOfTask(_ call: Call) async throws(Problem) -> Answer {
        let missing = Problem(.notFound, "the task belongs to no conversation that you may read")
        let state = try await newest()
        guard let key = TaskKey(tenant: call.tenant, id: call.parameters[0]) else { throw missing }
        let owner: FileOwner
        do throws(Problem) {
            owner = try await submission.fileAccess.owner(of: key)
        } catch {
            throw error.code == .notFound ? missing : error
        }
        guard case .conversation(let name, _) = owner, try await submission.fileAccess.mayRead(owner, call),
            let found = try await reader.find(name, tenant: call.tenant, in: state)
        else { throw missing }
        return .json { ConversationResponse.summary.writeFields(of: ConversationResponse(found), to: &$0) }
    }
}
