import APICore
import APISupport
import Access
import AgentRuntime
import ClusterState
import HTTPTypes
import JSON
import Logging
import MCP
import Orchestration
import Providers
import Raft
import RaftServer
import Storage
import SwiftProtobuf
import Telemetry

extension AgentRoutes {
    /// `GET /api/v1/agents`: ours, then those that clients have made.
    func listAgents(_ call: Call) async throws(Problem) -> Answer {
        let request = try PageRequest(call, limits)
        let state = try await state(for: call)
        let made = KnownAgents(catalog, in: state, tenant: call.tenant, scope: call.caller.scope).made.map {
            ListedAgent.made($0)
        }
        var page = request.page(of: catalog.declarations.map { ListedAgent.builtIn($0) } + made, id: \.id)
        page.elements = try await readable(page.elements, by: .readAgents, call) { ($0.id, nil) }[...]
        return page.answer("agents", from: state, to: call) { json, agent in
            switch agent {
            case .builtIn(let agent): AgentResponse.shape.write(AgentResponse(agent: agent), to: &json)
            case .made(let view):
                AgentResponse.shape.write(AgentResponse(agent: declaration(view), stored: view.record), to: &json)
            }
        }
    }

    /// `GET /api/v1/agents/{agent_id}`
    func readAgent(_ call: Call) async throws(Problem) -> Answer {
        let id = call.parameters[0]
        _ = try call.consistency()
        if let agent = catalog.agent(AgentID(rawValue: id)) {
            let figures = await database.figures(ofAgent: id, call)
            let response = AgentResponse(agent: agent, statistics: .init(figures: figures))
            var answer = Answer.json { AgentResponse.shape.writeFields(of: response, to: &$0) }
            // It changes with the release. What its runs come to is no version of it.
            answer.headers[.eTag] = "\"\(version)\""
            return answer
        }
        var state = try await state(for: call)
        if state.agent(tenant: call.caller.tenant, id: id) == nil { state = try await newest() }
        guard state.agent(tenant: call.caller.tenant, id: id)?.record.isUsable(in: call.caller.scope) == true else {
            throw refusal(.unknownAgent)
        }
        let figures = await database.figures(ofAgent: id, call)
        return try answer(id, call, in: state, statistics: .init(figures: figures))
    }

    /// `POST /api/v1/agents`
    func createAgent(_ call: Call) async throws(Problem) -> Answer {
        var draft = AgentDraft(
            try object(call.body, fields: shape.names), as: shape, over: AgentSpec(), catalog: catalog,
            models: agentModels, mcpServers: try await mcpServers(for: call), limits: limits)
        let id = draft.chosenID
        if !id.utf8.allSatisfy({ $0.isOfAgentID }) || !(1...limits.agentIDBytes).contains(id.utf8.count) {
            draft.refuse("agent_id", "must be 1 to \(limits.agentIDBytes) characters of a-z, 0-9 and _")
        }
        if catalog.agent(AgentID(rawValue: id)) != nil { draft.refuse("agent_id", "is the ID of a built-in agent") }
        guard draft.problems.isEmpty else { throw Problem(.invalid, fields: draft.problems) }
        var answer = try await define(
            id, owned(draft.spec, replacing: nil, call), observed: 0, call, idempotency: try idempotency(call))
        answer.status = 201
        answer.headers[.location] = "/api/v1/agents/\(id)"
        return answer
    }

    /// `PATCH /api/v1/agents/{agent_id}`: the fields that the body has.
    func changeAgent(_ call: Call) async throws(Problem) -> Answer {
        let (id, known) = try await made(call)
        let fields = shape.names.filter { $0 != "agent_id" }
        let draft = AgentDraft(
            try object(call.body, fields: fields), as: shape, over: known.record.spec, catalog: catalog,
            models: agentModels, mcpServers: try await mcpServers(for: call), limits: limits)
        guard draft.problems.isEmpty else { throw Problem(.invalid, fields: draft.problems) }
        return try await define(
            id, owned(draft.spec, replacing: known.record.spec, call), observed: known.record.revision, call)
    }

    /// `DELETE /api/v1/agents/{agent_id}`: tasks that name it and have not begun fail with that reason.
    func deleteAgent(_ call: Call) async throws(Problem) -> Answer {
        let (id, known) = try await made(call)
        _ = try await agentOutcome(
            .agentRemoved(
                .with {
                    $0.agentID = id
                    $0.observedRevision = known.record.revision
                    $0.requestedBy = call.caller.name
                }), call)
        note("agent deleted", id, call)
        var answer = Answer(status: 204)
        answer.headers[.amasIndex] = cluster.state.revision.position
        return answer
    }

    // MARK: Parts

    /// Adds the agent's team, and checks that the agent takes nothing from another team.
    private func owned(_ draft: AgentSpec, replacing old: AgentSpec?, _ call: Call) async throws(Problem) -> AgentSpec {
        var spec = draft
        spec.team = try team(JSONNode.body(call.body, limits).node["team"], current: old?.team, call)
        // Tasks of all teams are routed to a shared agent by their type.
        if spec.isShared, old?.isShared != true || old?.taskTypes != spec.taskTypes {
            try cluster.state.require(version: ClusterState.teamsSince, for: "shared")
            guard call.caller.roles.contains(.admin) else {
                throw Problem(
                    .forbidden, "only an administrator can share an agent, or change a shared agent's task types")
            }
        }
        if call.caller.scope != nil, !spec.queue.isEmpty, spec.queue != old?.queue {
            try QueueAccess(call.caller, in: await newest()).requireControl(of: spec.queue)
        }
        return spec
    }

    /// A server may have been registered through another node a moment ago.
    private func mcpServers(for call: Call) async throws(Problem) -> [MCPServer] {
        let tools = JSONValue.read(call.body)?["tools"]?.arrayValue ?? []
        guard let mcp, tools.contains(where: { $0.stringValue?.contains("/") == true }) else { return [] }
        return mcp.all(in: try await newest()).map(\.server).filter { $0.isUsable(by: call.caller) }
    }

    private var agentModels: [String]? {
        let names = ModelChoice.names(of: router.providers, aliases: router.settings.aliases, models: \.chatModels).map(
            \.name)
        return names.isEmpty ? nil : names + router.providers.map(\.id.text)
    }

    /// The agent as it is now, unless the client knows another version.
    private func made(_ call: Call) async throws(Problem) -> (String, AgentView) {
        let id = call.parameters[0]
        guard catalog.agent(AgentID(rawValue: id)) == nil else {
            throw Problem(.wrongState, "a built-in agent cannot be changed or deleted")
        }
        guard let view = try await newest().agent(tenant: call.caller.tenant, id: id),
            view.record.isUsable(in: call.caller.scope)
        else {
            throw refusal(.unknownAgent)
        }
        guard call.caller.reaches(view.record.ownership) else {
            throw Problem(.forbidden, "the agent belongs to another team")
        }
        try call.requireVersion(view.entityTag)
        return (id, view)
    }

    private func define(
        _ id: String, _ spec: AgentSpec, observed: UInt64, _ call: Call, idempotency: IdempotencyKey? = nil
    ) async throws(Problem) -> Answer {
        if spec.hasWorkerFields { try cluster.state.requireWorkers(for: "an agent with a queue or MCP tools") }
        if spec.isConversation {
            try cluster.state.require(version: ClusterState.conversationsSince, for: "an agent with conversations")
        }
        if spec.recordDays > 0 { try cluster.state.require(version: ClusterState.backtestsSince, for: "record_days") }
        if !spec.conversationAgents.isEmpty {
            try cluster.state.require(version: ClusterState.chatsSince, for: "conversation_agents")
        }
        if spec.hasDurabilityFields {
            try cluster.state.require(
                version: ClusterState.journalSince, for: "child_task_types, cancel_grace_seconds or replay_model_calls")
        }
        if let tool = spec.tools.first(where: { FileTool(rawValue: $0) != nil }) {
            try cluster.state.require(version: ClusterState.journalSince, for: "the tool \(tool)")
        }
        var command = AgentDefined()
        command.agentID = id
        command.spec = spec
        if !cluster.state.supportsVerdicts, spec.isPromptDefault || spec.isModelDefault {
            if observed != 0 { try cluster.state.require(version: ClusterState.verdictsSince, for: "overrides") }
            // A worker can still create its agent. Its values are then overrides, as those of all older agents are.
            command.spec.isPromptDefault = false
            command.spec.isModelDefault = false
        }
        command.observedRevision = observed
        command.requestedBy = call.caller.name
        // A cluster that is being upgraded knows a repeated request only by its being the same.
        if let idempotency, cluster.state.machineVersion >= ClusterState.keyedCreationSince {
            command.idempotency = idempotency
        }
        if case .rejected(.repeated) = try await agentOutcome(.agentDefined(command), call) {
            let state = cluster.state
            guard state.agent(tenant: call.caller.tenant, id: id) != nil else { throw refusal(.repeated(id: id)) }
            return repeated(try answer(id, call, in: state))
        }
        note(observed == 0 ? "agent created" : "agent changed", id, call)
        return try answer(id, call, in: cluster.state)
    }

    private func agentOutcome(_ command: Command.OneOf_Body, _ call: Call) async throws(Problem) -> Outcome {
        let outcome: Outcome
        do throws(RequestError) {
            outcome = try await propose(command, for: call)
        } catch {
            throw Problem(write: error)
        }
        switch outcome {
        case .rejected(.alreadyExists): throw Problem(.wrongState, "an agent with this ID already exists")
        case .rejected(.stale): throw Problem(.wrongState, "the agent was modified concurrently; retry the request")
        case .done, .task, .replayed, .batch, .rejected(.repeated): return outcome
        case .rejected(let rejection): throw refusal(rejection)
        }
    }

    private func note(_ event: Logger.Message, _ id: String, _ call: Call) {
        logger.notice(
            event,
            metadata: [
                "agent": "\(id)", "requested_by": "\(call.caller.name)", "request_id": "\(call.requestID.rawValue)",
            ])
    }

    private func answer(
        _ id: String, _ call: Call, in state: ClusterState, statistics: AgentResponse.Statistics? = nil
    ) throws(Problem) -> Answer {
        guard let view = state.agent(tenant: call.caller.tenant, id: id) else { throw refusal(.unknownAgent) }
        guard view.record.isUsable(in: call.caller.scope) else {
            throw Problem(.wrongState, "an agent with this ID already exists")
        }
        let agent = declaration(view)
        let precedence = KnownAgents(catalog, in: state, tenant: call.caller.tenant, scope: call.caller.scope)
            .precedence(over: agent)
        let response = AgentResponse(agent: agent, stored: view.record, precedence: precedence, statistics: statistics)
        var answer = Answer.json { AgentResponse.shape.writeFields(of: response, to: &$0) }
        answer.headers[.eTag] = view.entityTag
        answer.headers[.amasIndex] = state.revision.position
        return answer
    }

    private func declaration(_ view: AgentView) -> AgentDeclaration {
        catalog.agent(view) ?? AgentDeclaration(lacking: view)
    }
}

private enum ListedAgent {
    case builtIn(AgentDeclaration)
    case made(AgentView)

    var id: String {
        switch self {
        case .builtIn(let agent): agent.id.rawValue
        case .made(let view): view.id
        }
    }
}

extension UInt8 {
    /// Whether the id of an agent and the name of a task type may have it.
    var isOfAgentID: Bool {
        switch self {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"): true
        default: false
        }
    }
}
