package import APICore
package import Access
import AgentRuntime
package import ClusterState
import FoundationEssentials
import JSON
import Orchestration
import SwiftProtobuf

extension TaskSubmission {
    /// The fields of a task that a message may have. The conversation decides who runs a turn, and when.
    static let turnFields: [String] = TaskDraft.documentedShape.names.filter { field in
        let excluded = [
            "task_type", "agents", "strategy", "plan", "selection", "depends_on", "auto_execute", "run_at", "team",
            "baseline_task_id", "baseline_file",
        ]
        return !excluded.contains(field)
    }

    /// The fields that a rule or a child may set besides the value. None of them grants an upload, a secret or a URL.
    static let senderFields = [
        "public", "title", "priority", "deadline_seconds", "on_deadline", "max_attempts", "budget_usd", "tags",
    ]

    /// Submits the message in the body. The route has checked that the caller may use the conversation.
    package func submitTurn(_ call: Call, to name: ConversationName) async throws(Problem) -> Answer {
        let wait = try call.wait(limits: limits)
        var idempotency = try self.idempotency(call)
        // The path lacks the owner, and can be longer than the route of a key may be.
        idempotency?.route = "POST conversation \(name.digest)"
        return try await respond(to: call, with: submit(call, under: idempotency, to: name), waiting: wait)
    }

    /// The decision depends only on the owner, so it does not reveal whether the conversation exists.
    package func requireAccess(to name: ConversationName, for permissions: [Permission], _ call: Call)
        async throws(Problem)
    {
        let requests = permissions.map { ObjectAuthorizer.Request($0, of: name.ownership, in: call.policyContext) }
        for decision in try await context.objects.decisions(on: requests, for: call.caller) {
            switch decision {
            case .allowed: continue
            case .hidden: throw Problem(.notFound, "owner not found; it must be you or one of your teams")
            case .deniedByPolicy: throw Problem(.forbidden, "denied by the cluster's policy")
            case .notOwner:
                let owner = name.team.isEmpty ? "another user" : "the team \(name.team)"
                throw Problem(
                    .forbidden,
                    "a conversation of \(owner) needs a role that controls other users' tasks: analyst, manager or admin"
                )
            }
        }
    }

    /// The turn of a sender that no route has checked: a rule or a child.
    func authorizedTurn(_ call: Call, to name: ConversationName) async throws(Problem) -> SubmitTask {
        try await requireAccess(to: name, for: [.executeTasks, .readTasks], call)
        return try await turnSubmission(call, to: name)
    }

    /// The checked task and message of a request's body.
    func turnSubmission(_ call: Call, to name: ConversationName) async throws(Problem) -> SubmitTask {
        let agent = try await conversationAgent(name.agent, call)
        let known = TurnDraft.shape.names + Self.turnFields
        let body = try JSONNode.object(call.body, fields: known, limits, opaque: ["value", "context"])
        var request = try turnRequest(body, call)
        request.name = name
        try await require(.executeTasks, for: "a message continues a conversation", call)
        if request.ifBusyCode == .interrupt { try await require(.cancelTasks, for: "if_busy is interrupt", call) }
        var task = TaskRequest(members: body.members(named: Self.turnFields), in: call.body)
        task.conversation = name
        task.defaultTitle = "Message to \(name.agent)"
        task.taskType = agent.taskTypes.first ?? name.agent
        task.agent = AgentID(rawValue: name.agent)
        // The sender's team must not see a turn of another user's conversation.
        if name.user != call.caller.name { task.team = name.team }
        var command = try await submission(of: task, call).command
        command.turn = request
        if let customer = cluster.state.conversationToken(request.token)?.spec.ownedCustomer {
            command.spec.customer = customer
        }
        return command
    }

    private func turnRequest(_ body: JSONNode, _ call: Call) throws(Problem) -> TurnRequest {
        guard let value = body["value"] else { throw .invalid("value", "is required") }
        guard value.range.count <= ConversationLimits.messageBytes else {
            throw Problem(
                .tooLarge,
                "value has \(value.range.count) bytes; the limit is \(ConversationLimits.messageBytes). "
                    + "Store large data elsewhere and send a reference")
        }
        var draft = TurnDraft()
        TurnDraft.shape.read(body.members(named: TurnDraft.shape.names), into: &draft)
        guard draft.problems.isEmpty else { throw Problem(.invalid, fields: draft.problems) }
        draft.request.message = Payload(bytes: call.body[value.range])
        if let context = body["context"], !context.isNull {
            guard context.range.count <= ConversationLimits.contextBytes else {
                throw Problem(
                    .tooLarge,
                    "context has \(context.range.count) bytes; the limit is \(ConversationLimits.contextBytes)")
            }
            try cluster.state.require(version: ClusterState.chatsSince, for: "context")
            draft.request.context = Data(call.body[context.range])
        }
        if draft.request.ifBusyCode == .steer {
            try cluster.state.require(version: ClusterState.chatsSince, for: "steer")
        }
        draft.request.token = call.caller.conversationToken ?? 0
        return draft.request
    }

    package func conversationAgent(_ id: String, _ call: Call) async throws(Problem) -> AgentSpec {
        var state = cluster.state
        // Another node may have defined the agent a moment ago.
        if state.agent(tenant: call.tenant, id: id)?.record.spec.isConversation != true { state = try await newest() }
        try state.require(version: ClusterState.conversationsSince, for: "a conversation")
        let agent = state.agent(tenant: call.tenant, id: id)?.record
        guard agent?.isUsable(in: call.caller.scope) == true || catalog.agent(AgentID(rawValue: id)) != nil else {
            throw Problem(.notFound, "agent not found; start its worker, which defines it")
        }
        guard let agent, agent.spec.isConversation else {
            throw .invalid("agent", "must be a worker's agent that is defined with conversation: true")
        }
        return agent.spec
    }

    func refuseConversationAgents(in spec: TaskSpec, _ call: Call) throws(Problem) {
        for step in spec.steps where !step.queue.isEmpty {
            guard cluster.state.agent(tenant: call.tenant, id: step.agent)?.record.spec.isConversation == true else {
                continue
            }
            throw .invalid(
                "task_type",
                "the agent \(step.agent) runs only the turns of conversations; send it a message with "
                    + "POST /api/v1/agents/\(step.agent)/conversations/{key}/messages")
        }
    }
}
