package import APICore
import Access
import AgentRuntime
import Automation
package import ClusterState
import Egress
import HTTPTypes
import JSON
import Orchestration
import Providers
import Storage
import SwiftProtobuf
import Telemetry
import TextEncoding

/// Checks new tasks and proposes them, for the routes and for rules and schedules.
package final class TaskSubmission: RequestHandler {
    package let context: APIContext
    package let tasks: TaskReader
    let files: FileStore?
    package let fileAccess: FileAccess
    let automation: Automation
    let allowsSecretFiles: Bool
    let commands: TaskCommands
    let catalog: AgentCatalog
    private let shape: RequestShape<TaskDraft>
    private let learner: Learner
    private let sizes: TargetSizes
    private let router: ProviderRouter
    /// Checks the targets of tasks before they are accepted.
    private let egress: @Sendable () -> EgressPolicy

    init(_ commands: TaskCommands, _ services: APIServices, sizes: TargetSizes) {
        context = commands.context
        tasks = commands.tasks
        files = services.files
        fileAccess = FileAccess(commands.context, tasks: commands.tasks, services)
        automation = services.automation
        allowsSecretFiles = services.allowsSecretFiles
        self.commands = commands
        catalog = services.catalog
        shape = TaskDraft.shape(within: commands.limits)
        learner = services.learner
        self.sizes = sizes
        router = services.router
        egress = services.egress
    }

    /// `POST /api/v1/tasks`: answered after a quorum has the task on disk and this node has applied it.
    package func submitTask(_ call: Call) async throws(Problem) -> Answer {
        let wait = try call.wait(limits: limits)
        let accepted = try await submit(call, under: try idempotency(call))
        return try await respond(to: call, with: accepted, waiting: wait)
    }

    func respond(to call: Call, with accepted: TaskCommands.Accepted, waiting wait: UInt64?) async throws(Problem)
        -> Answer
    {
        var isWaitApplied = false
        if let wait { isWaitApplied = await tasks.waitUntilTerminal(accepted.key, seconds: wait) }
        let state = cluster.state
        let document = try await tasks.document(accepted.key, state, isStrong: true)
        var answer = tasks.answer(document, state, status: 201, isMinimal: call.prefersMinimal)
        answer.headers[.location] = "/api/v1/tasks/\(accepted.key.id)"
        if accepted.isReplayed { answer.headers[.idempotencyReplayed] = "true" }
        if let wait, isWaitApplied { answer.noteApplied("wait=\(wait)") }
        return answer
    }

    package func submit(
        _ call: Call, under idempotency: IdempotencyKey?, to conversation: ConversationName? = nil,
        messageKey: UInt64 = 0
    ) async throws(Problem) -> TaskCommands.Accepted {
        try await submit(call, under: idempotency, to: conversation, from: TurnOrigin(messageKey: messageKey))
    }

    func submit(
        _ call: Call, under idempotency: IdempotencyKey?, to conversation: ConversationName?, from origin: TurnOrigin
    )
        async throws(Problem) -> TaskCommands.Accepted
    {
        let submissions = commands.submissions
        // A repeated request takes no room, and gets its first outcome under any load.
        let isGated = idempotency.map { !cluster.state.knows($0, tenant: call.tenant) } ?? true
        let delay = LoopExecutor.current?.delay ?? .zero
        let user = call.caller.name
        var call = call
        call.isSparedInOverload = isGated && submissions.enterIfSpared(user)
        if isGated, !call.isSparedInOverload,
            let refusal = submissions.enter(after: delay, hasRoom: { cluster.state.hasRoom(forTasks: $0, of: user) })
        {
            metrics.refusals.with(refusal.rawValue).increment()
            var problem = commands.explained(
                Problem(.overloaded(retryAfterSeconds: Limits.version1.overloadRetrySeconds)), to: call)
            if refusal == .backlog { problem.detail = "tasks arrive faster than this node can accept them" }
            throw problem
        }
        defer { if isGated { submissions.leave() } }
        return try await checkAndPropose(call, under: idempotency, to: conversation, from: origin)
    }

    /// Not inlined, so that a rejected submission does not allocate this large async frame.
    @inline(never)
    private func checkAndPropose(
        _ call: Call, under idempotency: IdempotencyKey?, to conversation: ConversationName?, from origin: TurnOrigin
    ) async throws(Problem) -> TaskCommands.Accepted {
        var submission: SubmitTask
        var changes = FileChanges()
        do throws(Problem) {
            if let conversation {
                submission = try await turnSubmission(call, to: conversation)
                origin.apply(to: &submission)
            } else {
                submission = try await self.submission(call).command
            }
            if !submission.spec.files.isEmpty, let idempotency, cluster.state.knows(idempotency, tenant: call.tenant) {
                // A repeated request gets its first outcome without another copy.
                throw Problem(Rejection.idempotencyConflict)
            }
            try await provideFiles(for: &submission, call, noting: &changes)
        } catch {
            await settle(changes, wasAccepted: false)
            return try commands.firstOutcome(under: idempotency, call, despite: error)
        }
        if let idempotency { submission.idempotency = idempotency }
        do throws(Problem) {
            let accepted = try await commands.propose(Provable(.submit(submission)), call)
            // A proposal that was repeated within this request also counts as replayed.
            await settle(changes, wasAccepted: accepted.key.id == submission.taskID)
            return accepted
        } catch {
            // After other errors, the task may have been accepted.
            if error.code.status < 500 || error.code == .overloaded { await settle(changes, wasAccepted: false) }
            throw error
        }
    }

    /// The checked task of a request's body, and whether it downloads a repository or a file.
    func submission(_ call: Call) async throws(Problem) -> (command: SubmitTask, downloads: Bool) {
        try await submission(of: TaskRequest(body: call.body, limits: limits), call)
    }

    func submission(of request: TaskRequest, _ call: Call) async throws(Problem) -> (
        command: SubmitTask, downloads: Bool
    ) {
        let draft = try await draft(request, call, seed: .random(in: 1 ... .max))
        var spec = draft.spec
        if request.conversation != nil { spec.isTurn = true } else { try refuseConversationAgents(in: spec, call) }
        spec.team = try team(of: request, call)
        try await resolveCustomer(in: &spec, of: request, call)
        spec.apiKey = call.caller.grant(in: cluster.state).apiKey
        spec.separatesConcurrency = !spec.concurrencyKey.isEmpty && cluster.state.settings.separatesTeams
        if cluster.state.machineVersion < ClusterState.learningSince { spec.clearConditions() }
        if spec.hasWorkerFields { try cluster.state.requireWorkers(for: "concurrency_key") }
        if spec.asksForBudget { try cluster.state.require(version: ClusterState.budgetChangesSince, for: "on_budget") }
        if !spec.tags.isEmpty { try cluster.state.require(version: ClusterState.tagsSince, for: "tags") }
        if !spec.files.isEmpty {
            try cluster.state.require(version: ClusterState.filesSince, for: "files")
            guard spec.hasWorkerSteps else {
                throw .invalid(
                    "files", "only a worker's agent reads them; give a built-in agent upload:ID as its target")
            }
        }
        if spec.cancelsAtDeadline {
            try cluster.state.require(version: ClusterState.agentControlSince, for: "on_deadline")
        }
        if let feature = draft.newFeature {
            try cluster.state.require(version: ClusterState.journalSince, for: feature)
        }
        try await requireReading(of: spec.dependsOn, in: "depends_on", call)
        // An unfinished dependent would keep the scorer's copy of a deleted task's data.
        if let id = cluster.state.scoringTask(among: spec.dependsOn, tenant: call.caller.tenant) {
            throw .invalid(
                "depends_on", "task \(id) scores a backtest, and is deleted with it; read the score from the backtest")
        }
        try await checkAutomation(of: draft, call)
        try await keepUploads(of: spec)
        spec.trace = TraceContext(call.trace)
        var submission = SubmitTask()
        var random = SystemRandomNumberGenerator()
        submission.taskID = SortableID.make("task", atMicroseconds: clock().microsecondsSince1970, using: &random)
        submission.spec = spec
        return (submission, !draft.servers.isEmpty)
    }

    /// `POST /api/v1/predict/task`
    package func predictTask(_ call: Call) async throws(Problem) -> Answer {
        let request = try TaskRequest(body: call.body, limits: limits)
        let draft = try await draft(request, call, seed: nil)
        // A body that a submission would refuse gets no prediction either.
        _ = try team(of: request, call)
        return .json(draft.prediction.write)
    }
}

extension TaskSubmission {
    /// A task's agents are given what those before it have found.
    func requireReading(of tasks: [String], in field: String, _ call: Call) async throws(Problem) {
        guard tasks.isEmpty || call.caller.may(.readTasks) else {
            throw Problem(.forbidden, "\(field): permission \(Permission.readTasks.rawValue) is required")
        }
        guard context.objects.restricts(call.caller) else { return }
        for task in tasks {
            guard let key = TaskKey(tenant: call.caller.tenant, id: task) else { continue }
            let owner: Ownership
            do throws(Problem) {
                owner = try await self.tasks.ownership(of: key)
            } catch {
                // The log says so itself.
                guard error.code == .notFound else { throw error }
                continue
            }
            let request = ObjectAuthorizer.Request.readingTask(task, of: owner, from: call.origin.address)
            switch try await context.objects.decisions(on: [request], for: call.caller)[0] {
            case .allowed: break
            case .hidden:
                throw field == "depends_on" ? Problem(.unknownDependency(id: task)) : .invalid(field, "task not found")
            case .notOwner, .deniedByPolicy:
                throw Problem(.forbidden, "\(field): the cluster's policy denies reading \(task)")
            }
        }
    }

    private func team(of request: TaskRequest, _ call: Call) throws(Problem) -> String {
        guard let decided = request.team else { return try team(request["team"], call) }
        return try team(named: decided, current: nil, call)
    }

    private func draft(_ request: TaskRequest, _ call: Call, seed: UInt64?) async throws(Problem) -> TaskDraft.Accepted
    {
        let first = try await draft(request, call, seed: seed, uploadBytes: 0)
        let bytes = try await checkInputs(of: first, call)
        // The prediction depends on the size of the uploads, which are known only now.
        return bytes == 0 ? first : try await draft(request, call, seed: seed, uploadBytes: bytes)
    }

    /// An agent's workers get the task's input. So the task's team decides which agents it can have, and not all that
    /// its creator can reach.
    private func agentScope(of request: TaskRequest, _ call: Call, in state: ClusterState) throws(Problem) -> TeamScope?
    {
        guard state.settings.separatesTeams else { return nil }
        let team = try team(of: request, call)
        return TeamScope(user: call.caller.name, teams: team.isEmpty ? call.caller.teams : [team])
    }

    /// What is wrong with a task may be right already: an agent that was made on another node a moment ago.
    private func draft(_ request: TaskRequest, _ call: Call, seed: UInt64?, uploadBytes: UInt64)
        async throws(Problem) -> TaskDraft.Accepted
    {
        func read(in state: ClusterState) async throws(Problem) -> TaskDraft.Accepted {
            let context = SelectionContext(
                user: call.caller.name, learned: learner.current, sizes: sizes,
                conditions: TaskConditions(state, providers: router.providers),
                learnsBuiltInTypes: state.settings.learnedSelection > 0, seed: seed, uploadBytes: uploadBytes)
            return try await TaskDraft.read(
                request, as: shape,
                agents: KnownAgents(
                    catalog, in: state, tenant: call.caller.tenant, scope: agentScope(of: request, call, in: state),
                    parentScope: request.parentScope),
                selecting: context,
                egress: egress(), limits: limits)
        }
        let seen = cluster.state
        do throws(Problem) {
            return try await read(in: seen)
        } catch {
            guard error.dependsOnState else { throw error }
            guard let fresh = try? await cluster.read(.strong) else {
                throw Problem(.noQuorum, "the task cannot be checked until a majority of the voters is reachable")
            }
            guard fresh.revision > seen.revision else { throw error }
            return try await read(in: fresh)
        }
    }
}

extension RecordedTrace {
    init(_ trace: Telemetry.TraceContext) {
        self.init()
        traceIDHigh = trace.traceID.high
        traceIDLow = trace.traceID.low
        spanID = trace.spanID.rawValue
        flags = UInt32(trace.flags.rawValue)
    }
}
