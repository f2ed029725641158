package import APICore
import Access
import AgentRuntime
import Automation
import ClusterState
import Egress
import HTTPTypes
import Orchestration
import Providers
import Storage
import SwiftProtobuf
import Telemetry
import TextEncoding

/// Checks new tasks and proposes them, for the routes and for rules and schedules.
package final class TaskSubmission: RequestHandler {
    package let context: APIContext
    let tasks: TaskReader
    let files: FileStore?
    let automation: Automation
    let allowsSecretFiles: Bool
    private let commands: TaskCommands
    private let catalog: AgentCatalog
    private let learner: Learner
    private let sizes: TargetSizes
    private let router: ProviderRouter
    /// Checks the targets of tasks before they are accepted.
    private let egress: @Sendable () -> EgressPolicy

    init(_ commands: TaskCommands, _ services: APIServices, sizes: TargetSizes) {
        context = commands.context
        tasks = commands.tasks
        files = services.files
        automation = services.automation
        allowsSecretFiles = services.allowsSecretFiles
        self.commands = commands
        catalog = services.catalog
        learner = services.learner
        self.sizes = sizes
        router = services.router
        egress = services.egress
    }

    /// `POST /api/v1/tasks`: answered after a quorum has the task on disk and this node has applied it.
    func submitTask(_ call: Call) async throws(Problem) -> Answer {
        let wait = try call.wait(limits: limits)
        let accepted = try await submit(call, under: try idempotency(call))
        var isWaitApplied = false
        if let wait { isWaitApplied = await tasks.waitUntilTerminal(accepted.key, seconds: wait) }
        let state = cluster.state
        let document = try await tasks.document(accepted.key, state, isStrong: true)
        var answer = tasks.answer(document, state, status: 201)
        answer.headers[.location] = "/api/v1/tasks/\(accepted.key.id)"
        if accepted.isReplayed { answer.headers[.idempotencyReplayed] = "true" }
        if let wait, isWaitApplied { answer.headers[.preferenceApplied] = "wait=\(wait)" }
        return answer
    }

    func submit(_ call: Call, under idempotency: IdempotencyKey?) async throws(Problem) -> TaskCommands.Accepted {
        let submissions = commands.submissions
        // A repeated request takes no room, and gets its first outcome under any load.
        let isGated = idempotency.map { !cluster.state.knows($0, tenant: call.tenant) } ?? true
        let delay = LoopExecutor.current?.delay ?? .zero
        if isGated, let refusal = submissions.enter(after: delay, hasRoom: { cluster.state.hasRoom(forTasks: $0) }) {
            metrics.refusals.with(refusal.rawValue).increment()
            var problem = Problem(.overloaded(retryAfterSeconds: Limits.version1.overloadRetrySeconds))
            if refusal == .backlog { problem.detail = "tasks arrive faster than this node can accept them" }
            throw problem
        }
        defer { if isGated { submissions.leave() } }
        var submission = try await submission(call).command
        if let idempotency { submission.idempotency = idempotency }
        return try await commands.propose(Provable(.submit(submission)), call)
    }

    /// The checked task of a request's body, and whether it downloads a repository or a file.
    func submission(_ call: Call) async throws(Problem) -> (command: SubmitTask, downloads: Bool) {
        let draft = try await draft(call, seed: .random(in: 1 ... .max))
        var spec = draft.spec
        if cluster.state.machineVersion < ClusterState.learningSince { spec.clearConditions() }
        if spec.hasWorkerFields { try cluster.state.requireWorkers(for: "concurrency_key") }
        try await requireReading(of: spec.dependsOn, in: "depends_on", call)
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
    func predictTask(_ call: Call) async throws(Problem) -> Answer {
        .json(try await draft(call, seed: nil).prediction.write)
    }
}

extension TaskSubmission {
    /// A task's agents are given what those before it have found.
    func requireReading(of tasks: [String], in field: String, _ call: Call) async throws(Problem) {
        guard tasks.isEmpty || call.caller.may(.readTasks) else {
            throw Problem(.forbidden, "\(field): permission \(Permission.readTasks.rawValue) is required")
        }
        guard let policy else { return }
        for task in tasks {
            guard let key = TaskKey(tenant: call.caller.tenant, id: task) else { continue }
            let owner: String
            do throws(Problem) {
                owner = try await self.tasks.creator(of: key)
            } catch {
                // The log says so itself.
                guard error.code == .notFound else { throw error }
                continue
            }
            // The question that reading the task itself would raise.
            let left = try await policy.permissions(
                [.readTasks], leftTo: call.caller, on: task, of: owner,
                in: .init(address: call.origin.address, method: "GET", path: "/api/v1/tasks/\(task)"))
            if left.isEmpty {
                throw Problem(.forbidden, "\(field): the cluster's policy denies reading \(task)")
            }
        }
    }

    private func draft(_ call: Call, seed: UInt64?) async throws(Problem) -> TaskDraft.Accepted {
        let first = try await draft(call, seed: seed, uploadBytes: 0)
        let bytes = try await checkInputs(of: first, call)
        // The prediction depends on the size of the uploads, which are known only now.
        return bytes == 0 ? first : try await draft(call, seed: seed, uploadBytes: bytes)
    }

    /// What is wrong with a task may be right already: an agent that was made on another node a moment ago.
    private func draft(_ call: Call, seed: UInt64?, uploadBytes: UInt64) async throws(Problem) -> TaskDraft.Accepted {
        func read(in state: ClusterState) async throws(Problem) -> TaskDraft.Accepted {
            let context = SelectionContext(
                user: call.caller.name, learned: learner.current, sizes: sizes,
                conditions: TaskConditions(state, providers: router.providers),
                learnsBuiltInTypes: state.settings.learnedSelection > 0, seed: seed, uploadBytes: uploadBytes)
            return try await TaskDraft.read(
                call.body, agents: KnownAgents(catalog, in: state, tenant: call.caller.tenant), selecting: context,
                egress: egress(), limits: limits)
        }
        let seen = cluster.state
        do throws(Problem) {
            return try await read(in: seen)
        } catch {
            guard error.code != .notReady, let fresh = try? await cluster.read(.strong), fresh.revision > seen.revision
            else { throw error }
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
