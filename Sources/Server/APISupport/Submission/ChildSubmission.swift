package import APICore
import Access
import AgentRuntime
import Automation
package import ClusterState
package import JSON
import Orchestration
import SwiftProtobuf
import Telemetry

/// Checks a child task. A worker reads its children's results, so a child may use nothing that its parent cannot.
package struct ChildSubmission: Sendable {
    package static let fields = [
        "title", "description", "task_type", "target", "parameters", "priority", "deadline_seconds", "max_attempts",
        "budget_usd", "secret", "concurrency_key", "concurrency_limit", "on_deadline", "tags", "files",
    ]

    package static let reportFields = ["value", "files"] + TaskSubmission.senderFields

    package var files: FileAccess { submission.fileAccess }

    let submission: TaskSubmission
    let authorizer: RouteAuthorizer
    let accounts: AccessControl

    /// - Returns: the task, and the request in the name of the parent's user, for the audit record.
    package func prepare(_ task: JSONNode, of call: Call, under job: JobView) async throws(Problem) -> (
        task: SubmitTask, call: Call
    ) {
        let parent = job.task.spec
        let sibling = try await requireAllowed(task, under: job)
        let request = try self.request(Array(call.body[task.range]), in: "task", under: job)
        var child: SubmitTask
        do throws(Problem) {
            _ = try await authorizer.guarded(TaskSubmission.route).handler(request)
            var requested = try TaskRequest(body: request.body, limits: submission.limits)
            // Other agents may take the same task type.
            requested.agent = sibling.map { AgentID(rawValue: $0) }
            requested.parentScope = scope(ofAgentOf: job)
            child = try await submission.submission(of: requested, request).command
        } catch {
            // A worker stops when it gets 403, which means that its own key is refused.
            throw error.code == .forbidden ? .invalid("task", error.detail ?? "is not allowed") : error
        }
        guard child.spec.uploads.allSatisfy(parent.uploads.contains) else {
            throw .invalid("task", "a child can use only the uploads of its parent")
        }
        guard !child.spec.automation.performsActions else {
            throw .invalid("task.parameters", "a child cannot perform the action of an integration; use a rule")
        }
        try await submission.resolveFiles(ofChild: &child, under: job, request)
        inherit(from: job, to: &child, task)
        return (child, request)
    }

    /// Checks a message to the conversation that the job's task descends from. The child is its turn.
    package func prepare(report message: JSONNode, of call: Call, under job: JobView) async throws(Problem) -> (
        task: SubmitTask, call: Call
    ) {
        let lineage = job.task.record.lineage
        guard lineage.hasConversation, !job.task.spec.isTurn else {
            throw .invalid("message", "only a child of a turn, or its descendant, can send to the conversation")
        }
        return try await prepare(turn: message, to: lineage.conversation.name, of: call, under: job)
    }

    func prepare(turn message: JSONNode, to name: ConversationName, of call: Call, under job: JobView)
        async throws(Problem) -> (task: SubmitTask, call: Call)
    {
        let request = try self.request(Array(call.body[message.range]), in: "message", under: job)
        let body = try JSONNode.object(request.body, fields: Self.reportFields, submission.limits, opaque: ["value"])
        var child: SubmitTask
        do throws(Problem) {
            _ = try await authorizer.guarded(TaskSubmission.route).handler(request)
            child = try await submission.authorizedTurn(request, to: name)
        } catch {
            guard error.code == .forbidden || error.code == .notFound else { throw error }
            throw .invalid("message", error.detail ?? "is not allowed")
        }
        try await submission.resolveFiles(ofChild: &child, under: job, request)
        inherit(from: job, to: &child, body)
        return (child, request)
    }

    func request(_ body: [UInt8], in field: String, under job: JobView) throws(Problem) -> Call {
        guard var user = accounts.principal(of: job.task.grant), user.may(.createTasks) else {
            throw .invalid(
                field, "the user \(job.task.grant.user) has no account, or may not create tasks with the parent's key")
        }
        user.defaultTeam = job.task.spec.team
        var request = Call(posting: body, to: TaskSubmission.route.path, as: user)
        request.bind(to: TaskSubmission.route)
        return request
    }

    private func inherit(from job: JobView, to child: inout SubmitTask, _ task: JSONNode) {
        let parent = job.task.spec
        child.spec.createdBy = parent.createdBy
        child.spec.team = parent.team
        child.spec.trace = job.trace.map { RecordedTrace($0) } ?? parent.trace
        if task["priority"] == nil { child.spec.priority = parent.priority }
        if parent.automation.depth > 0 {
            // Otherwise a rule on the end of a task could start itself again through the children.
            child.spec.automation.depth = parent.automation.depth
            child.spec.automation.source = parent.automation.source
            child.spec.inheritTurnContext(from: parent)
        }
    }

    /// What the workers of a job's agent may use: what its team has, or else what its owner reaches. Nil for everything.
    private func scope(ofAgentOf job: JobView) -> TeamScope? {
        let state = submission.cluster.state
        guard state.settings.separatesTeams else { return nil }
        let agent = state.agent(tenant: job.task.key.tenant, id: job.plan.agent)?.record
        if let team = agent?.spec.team, !team.isEmpty { return TeamScope(user: "", teams: [team]) }
        // A worker may finish the step of an agent that was deleted.
        let name = agent?.createdBy ?? job.record.lease.grant.user
        guard let owner = accounts.principal(named: name) else { return TeamScope(user: name, teams: []) }
        return owner.scope
    }

    /// This comes before the task is validated, whose errors would reveal which files and secrets exist.
    /// - Returns: the agent of the parent's queue that takes the task, if there is one.
    private func requireAllowed(_ task: JSONNode, under job: JobView) async throws(Problem) -> String? {
        let parent = job.task.spec
        var fields = try task.fields(Self.fields, at: "task")
        let type = fields.requiredText("task_type", 1...Limits.version1.taskTypeBytes)
        try fields.check(within: "task")
        let known = KnownAgents(submission.catalog, in: submission.cluster.state, tenant: job.task.key.tenant)
        let agents = known.made
        let own = agents.first { $0.id == job.plan.agent }?.record.spec
        let siblings = agents.filter {
            $0.record.spec.queue == job.plan.queue && $0.record.spec.taskTypes.contains(type)
        }
        if let secret = task["secret"], secret.stringValue != parent.secret {
            throw .invalid("task.secret", "a child can use only the secret of its parent")
        }
        if let sibling = siblings.first(where: { $0.id == type }) ?? siblings.first { return sibling.id }
        guard own?.childTaskTypes.contains(type) == true else {
            throw .invalid(
                "task.task_type",
                "no agent of the queue \(job.plan.queue) handles \(type); add it to child_task_types of the agent \(job.plan.agent)"
            )
        }
        // A worker may have chosen the parent's values, in a child of its own queue. Only the root's are a user's.
        let rootKey = job.task.record.ancestors(of: job.task.key).last ?? job.task.key
        let root = submission.cluster.state.task(rootKey)?.spec ?? TaskSpec()
        for source in [parent, root] {
            try await requireLocations(of: task, from: source, agents: known.agents(for: TaskType(rawValue: type)))
        }
        return nil
    }

    private func requireLocations(of task: JSONNode, from source: TaskSpec, agents: [AgentDeclaration])
        async throws(Problem)
    {
        if let target = task["target"], !target.isNull, target.stringValue != source.target {
            throw .invalid(
                "task.target",
                "a child outside the parent's queue can have only the target of its parent, if a user has chosen it")
        }
        for location in agents.flatMap(\.parameters) where location.isLocation {
            guard let value = task["parameters"]?[location.name] else { continue }
            let inherited = JSONValue.read(try await submission.cluster.state.bytes(of: source.parameters))?[
                location.name]
            guard JSONValue(value) == inherited else {
                throw .invalid(
                    "task.parameters.\(location.name)",
                    "names a file or a URL, so it must be that of the parent and of the root task")
            }
        }
    }
}
