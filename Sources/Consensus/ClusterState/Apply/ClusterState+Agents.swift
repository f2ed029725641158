import Raft

/// Agents that clients have made. Whether their tools exist is for the proposer to say: a build knows its own.
extension ClusterState {
    mutating func apply(_ command: AgentDefined) -> Outcome {
        if let field = problem(with: command) { return .rejected(.invalid(field: field)) }
        let key = BytesKey([entry.tenant.utf8, command.agentID.utf8])
        let known = tables.agents[key]
        // A client that repeats its request because it lost the answer gets it again.
        if let known, CanonicalEncoder.isSame(known.spec, command.spec) { return .done(count: 0) }
        guard command.observedRevision == known?.revision ?? 0 else {
            return .rejected(known == nil ? .unknownAgent : command.observedRevision == 0 ? .alreadyExists : .stale)
        }
        if known == nil, !hasRoom(in: agentTable, for: command.requestedBy) {
            return .rejected(.tooManyAgents(limit: UInt64(limits.agents)))
        }
        if let old = known?.spec,
            !old.behaviour.elementsEqual(command.spec.behaviour, by: { Bytes.equal($0, $1) })
        {
            recordChange(ofAgent: command.agentID)
        }
        var record = known ?? AgentRecord()
        if supportsWorkerVersions, known?.spec.hasInstructions(of: command.spec) != true {
            if let known { retainInstructions(of: known, id: command.agentID) }
            record.instructionsRevision = currentRevision.rawValue
        }
        if known != nil { recordChanges(to: command.spec, in: &record) }
        record.spec = command.spec
        record.revision = currentRevision.rawValue
        record.version = record.version == .max ? .max : record.version + 1
        record.updatedBy = command.requestedBy
        record.updatedWall = entry.wallTime
        if known == nil {
            record.createdBy = command.requestedBy
            record.createdWall = entry.wallTime
        }
        tables.agents.put(record, at: key, &entry.changes)
        if let known { removeQueueIfUnused(known.spec.queue) }
        return .done(count: 1)
    }

    mutating func apply(_ command: AgentRemoved) -> Outcome {
        guard let known = agent(tenant: entry.tenant, id: command.agentID)?.record else {
            return .rejected(.unknownAgent)
        }
        guard command.observedRevision == 0 || command.observedRevision == known.revision else {
            return .rejected(.stale)
        }
        recordChange(ofAgent: command.agentID)
        if supportsWorkerVersions { retainInstructions(of: known, id: command.agentID) }
        tables.agents.remove(BytesKey([entry.tenant.utf8, command.agentID.utf8]), &entry.changes)
        recordRevocation(.agent, command.agentID)
        removeQueueIfUnused(known.spec.queue)
        return .done(count: 1)
    }

    /// The field that is out of its range; nil if all are sound.
    private func problem(with command: AgentDefined) -> String? {
        let spec = command.spec
        func isName(_ text: String, _ limit: Int) -> Bool { (1...limit).contains(text.utf8.count) }
        let isID = command.agentID.utf8.allSatisfy { byte in
            switch byte {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"): true
            default: false
            }
        }
        if !isID || !isName(command.agentID, limits.identifierBytes) { return "agent_id" }
        if !isName(command.requestedBy, limits.principalBytes) { return "requested_by" }
        if !isName(spec.name, limits.nameBytes) { return "spec.name" }
        if spec.description_p.utf8.count > limits.messageBytes { return "spec.description" }
        if spec.prompt.utf8.count > limits.promptBytes || spec.prompt.isEmpty && spec.queue.isEmpty {
            return "spec.prompt"
        }
        if spec.queue.utf8.count > limits.identifierBytes { return "spec.queue" }
        if spec.team.utf8.count > limits.identifierBytes { return "spec.team" }
        if spec.mcpTools.count > limits.mcpTools || !spec.mcpTools.allSatisfy({ isName($0, limits.mcpToolNameBytes) }) {
            return "spec.mcp_tools"
        }
        if spec.childTaskTypes.count > limits.childTaskTypes
            || !spec.childTaskTypes.allSatisfy({ isName($0, limits.taskTypeBytes) })
        {
            return "spec.child_task_types"
        }
        if spec.conversationAgents.count > limits.childTaskTypes
            || !spec.conversationAgents.allSatisfy({ isName($0, limits.identifierBytes) })
        {
            return "spec.conversation_agents"
        }
        if spec.cancelGraceSeconds > limits.cancelGraceSeconds { return "spec.cancel_grace_seconds" }
        if spec.isConversation, spec.queue.isEmpty { return "spec.conversation" }
        if spec.idleSeconds > ConversationLimits.idleSeconds { return "spec.idle_seconds" }
        if spec.recordDays > BacktestLimits.recordDays { return "spec.record_days" }
        if spec.model.utf8.count > limits.nameBytes { return "spec.model" }
        if spec.tools.count > limits.agentTools || (spec.tools + spec.mcpTools).isEmpty == spec.queue.isEmpty
            || !spec.tools.allSatisfy({ isName($0, limits.identifierBytes) })
        {
            return "spec.tools"
        }
        if !(1...limits.agentTaskTypes).contains(spec.taskTypes.count)
            || !spec.taskTypes.allSatisfy({ isName($0, limits.taskTypeBytes) })
        {
            return "spec.task_types"
        }
        return nil
    }
}

/// An agent that a client has made.
public struct AgentView: Sendable {
    public let id: String
    public let record: AgentRecord

    public var revision: Revision { Revision(rawValue: record.revision) }
}

extension ClusterState {
    /// In the order of their ids.
    public func agents(tenant: String) -> [AgentView] {
        guard tenant.utf8.count <= TaskKey.maximumTenantBytes else { return [] }
        let start = BytesKey([tenant.utf8, "".utf8])
        return tables.agents.rows.from(start).lazy.prefix { $0.key.bytes.starts(with: start.bytes) }.map { row in
            AgentView(
                id: String(decoding: row.key.bytes.dropFirst(start.bytes.count), as: UTF8.self),
                record: row.value.record)
        }
    }

    /// Nil for one that is not there, or that AMAS brings itself.
    public func agent(tenant: String, id: String) -> AgentView? {
        guard tenant.utf8.count <= TaskKey.maximumTenantBytes, id.utf8.count <= limits.identifierBytes else {
            return nil
        }
        return tables.agents[BytesKey([tenant.utf8, id.utf8])].map { AgentView(id: id, record: $0) }
    }
}

extension AgentSpec {
    /// What its results depend on.
    fileprivate var behaviour: [String] { [prompt, model, queue] + tools + mcpTools }
}
