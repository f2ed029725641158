package import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import RaftServer
import Storage
import SwiftProtobuf
import Telemetry
import Workers

/// Moves the steps of a task to another version, after a dry replay on a worker of that version.
package struct MoveRoute: RouteGroup, RequestHandler {
    enum StepOutcome: String, CaseIterable {
        case matches, diverged, failed, skipped
    }

    private struct Request {
        let version: String
        let step: String?
        let queue: String?
        /// Empty selects the steps that have started without a version.
        let fromVersion: String?
        let isForced: Bool
        let isDryRun: Bool
    }

    private struct Step {
        let ordinal: UInt32
        let plan: PlanStep
        let fromVersion: String
        let hasStarted: Bool
        var outcome = StepOutcome.skipped
        var message = ""
    }

    private static let timeoutSeconds = Limits.version1.replayMilliseconds / 1_000

    package let context: APIContext
    private let workers: WorkerService
    private let tasks: TaskReader
    private let moves: CounterFamily

    package init(_ work: WorkRoutes) {
        context = work.context
        workers = work.workers
        tasks = work.tasks
        moves = work.context.registry.counters(
            "amas_task_moves_total", help: "Moves of tasks to another version through this node, without dry runs.",
            labels: [.known("outcome", ["moved", "forced", "diverged", "failed", "busy"])])
    }

    package var schemas: [NamedSchema] { Schemas.moves }

    package var routes: [Route] {
        [
            Route(
                method: .post, path: "/api/v1/tasks/{task_id}/move", access: .needsForTask(.executeTasks),
                traits: RouteTraits(requestClass: .waiting, endsWithClient: true), operation: "move_task",
                summary: "Move a task to another worker version, unless a dry replay diverges. Safe to repeat.",
                body: .json(schema: "TaskMove", isOptional: false),
                responses: [
                    .init(200, "The outcome for each step.", schema: "TaskMoveReport"),
                    .init(
                        409, "The replay diverges, the task is busy or finished, or no worker fits.", schema: "Problem"),
                ], handler: handle)
        ]
    }

    private func handle(_ call: Call) async throws(Problem) -> Answer {
        let body = try object(call.body, fields: ["version", "step", "queue", "from_version", "force", "dry_run"])
        let isFromUnversioned = body["from_version"].map { JSONValue($0) == .null } == true
        var fields = BodyFields(body)
        fields.require("version")
        let request = Request(
            version: fields.workerVersion() ?? "", step: fields.text("step", 1...limits.stepIDBytes),
            queue: fields.text("queue", 1...Limits.version1.identifierBytes),
            fromVersion: isFromUnversioned ? "" : fields.workerVersion("from_version"),
            isForced: fields.flag("force") ?? false, isDryRun: fields.flag("dry_run") ?? false)
        try fields.check()
        do throws(Problem) {
            return try await move(request, call)
        } catch {
            if error.code == .taskBusy, !request.isDryRun { moves.with("busy").increment() }
            throw error
        }
    }

    private func move(_ request: Request, _ call: Call) async throws(Problem) -> Answer {
        let deadline = ContinuousClock.now + .seconds(Self.timeoutSeconds)
        let (task, selected) = try await select(request, call)
        var steps = selected
        let moving = steps.indices.filter { steps[$0].fromVersion != request.version }
        for place in moving where task.record.job(ofStep: steps[place].ordinal)?.hasLease == true {
            throw Problem(.taskBusy, "a worker holds the step \(steps[place].plan.id); try again when it waits")
        }
        for place in moving where !request.isForced {
            try await check(&steps[place], of: task, on: request.version, until: deadline)
        }
        let isMoved = !request.isDryRun && !moving.isEmpty
        if request.isDryRun {
            note(.done, "task/\(task.key.id)/dry_run", call)
        } else if let step = steps.first(where: { $0.outcome == .diverged || $0.outcome == .failed }) {
            moves.with(step.outcome.rawValue).increment()
            note(.refused, "task/\(task.key.id)", call)
            throw Problem(
                .diverged, step.message.isEmpty ? "the dry replay has \(step.outcome.rawValue)" : step.message)
        } else if isMoved {
            try await commit(moving.map { steps[$0].ordinal }, of: task, request, call)
        }
        return report(steps, of: task, request, isMoved: isMoved)
    }

    /// Returns no state, because the request waits for a long time.
    private func select(_ request: Request, _ call: Call) async throws(Problem) -> (TaskView, [Step]) {
        let key = try key(call)
        let state = try await newest()
        guard let task = state.task(key), !task.status.isTerminal else {
            throw Self.finished(try await tasks.document(key, state, isStrong: true).status)
        }
        try state.require(version: ClusterState.workerVersionsSince, for: "moving a task")
        guard !task.record.hasRestore else { throw .restoring }
        let open = state.steps(of: key).filter { !$0.plan.queue.isEmpty && $0.status?.isSettled != true }
        guard !open.isEmpty else { throw Problem(.wrongState, "the task has no unfinished step for a worker") }
        let active = state.activeWorkerSteps(of: task)
        let candidates = open.filter { request.step == nil ? active.contains($0.ordinal) : $0.plan.id == request.step }
        guard !candidates.isEmpty else {
            throw .invalid("step", "must be an unfinished worker step: \(open.map(\.plan.id).joined(separator: ", "))")
        }
        let chosen = candidates.filter { step in
            let version = task.record.binding(ofStep: step.ordinal)?.version
            return (request.queue == nil || request.queue == step.plan.queue)
                && (request.fromVersion == nil || request.fromVersion == version)
        }
        let access = QueueAccess(call.caller, in: state)
        for step in chosen {
            try access.requireControl(of: step.plan.queue, isExclusive: false)
            guard !state.isDeleted(agent: step.plan.agent, for: task) else {
                throw Problem(.wrongState, "the agent \(step.plan.agent) was deleted")
            }
        }
        let steps = chosen.map { step in
            Step(
                ordinal: step.ordinal, plan: step.plan,
                fromVersion: task.record.binding(ofStep: step.ordinal)?.version ?? "",
                hasStarted: step.record?.hasStarted == true)
        }
        return (task, steps)
    }

    private func check(
        _ step: inout Step, of task: TaskView, on version: String, until deadline: ContinuousClock.Instant
    ) async throws(Problem) {
        guard task.record.revocation.isEmpty else {
            throw Problem(
                .wrongState, "no code runs for the task, because \(task.record.revocation); reassign it first")
        }
        let hasWorker = await workers.presence.findsWorker(
            of: step.plan.queue, agent: step.plan.agent, version: version, withDryReplay: step.hasStarted,
            tenant: task.key.tenant)
        guard hasWorker else {
            throw Problem(
                .wrongState,
                "there is no worker for \(step.plan.queue) with version \(version) that has the agent "
                    + "\(step.plan.agent) and supports dry replays; start one, or use force")
        }
        guard step.hasStarted else { return }
        let report = try await replay(step.ordinal, of: task.key, on: version, until: deadline)
        step.message = report.message
        switch report.outcome {
        case .matches: step.outcome = .matches
        case .diverged: step.outcome = .diverged
        case .failed, .undecided, .UNRECOGNIZED: step.outcome = .failed
        }
    }

    private func replay(
        _ step: UInt32, of key: TaskKey, on version: String, until deadline: ContinuousClock.Instant
    ) async throws(Problem) -> DryReplays.Report {
        let result = await context.waits.run(limit: limits.waiters) { () -> Result<DryReplays.Report?, WorkerError> in
            do throws(WorkerError) {
                return .success(try await workers.replays.run(step: step, of: key, on: version, until: deadline))
            } catch {
                return .failure(error)
            }
        }
        switch result {
        case .success(let report?)?: return report
        case .success(nil)? where ContinuousClock.now >= deadline:
            throw Problem(
                .taskBusy,
                "no worker with version \(version) finished the dry replay in \(Self.timeoutSeconds) s; try again")
        case .success(nil)?, nil:
            throw Problem(.notReady, "this node cannot wait for the dry replay; nothing was moved")
        case .failure(.rejected(.tooMany(let limit)))?:
            throw Problem(.overloaded, "the limit of \(limit) recent dry replays is reached")
        case .failure(let error)?: throw Problem(error)
        }
    }

    /// - Parameter task: as it was before the dry replays.
    private func commit(_ steps: [UInt32], of task: TaskView, _ request: Request, _ call: Call) async throws(Problem) {
        var command = TaskMoved()
        command.taskID = task.key.id
        command.steps = steps
        command.version = request.version
        command.requestedBy = call.caller.name
        command.isForced = request.isForced
        command.observedSequence = task.record.lastSequence
        command.observedRunAttempt = task.record.runAttempt
        let outcome: Outcome
        do throws(RequestError) {
            outcome = try await propose(.taskMoved(command), for: call)
        } catch {
            throw Problem(write: error)
        }
        switch outcome {
        case .task, .done, .replayed, .batch: moves.with(request.isForced ? "forced" : "moved").increment()
        case .rejected(.stale): throw Problem(.taskBusy, "the task has changed since the move began; try again")
        case .rejected(.wrongState(let status)), .rejected(.evicted(let status, _)): throw Self.finished(status)
        case .rejected(let rejection): throw refusal(rejection)
        }
    }

    private func report(_ steps: [Step], of task: TaskView, _ request: Request, isMoved: Bool) -> Answer {
        var answer = Answer.json { json in
            json.field("task_id", task.key.id)
            json.field("version", request.version)
            json.field("moved", isMoved)
            json.name("steps")
            json.array(of: steps) { json, step in
                json.object { json in
                    json.field("step", step.plan.id)
                    json.field("from_version", version: step.fromVersion)
                    json.field("outcome", step.outcome.rawValue)
                    json.field("message", step.message.isEmpty ? nil : step.message)
                }
            }
        }
        answer.headers[.amasIndex] = cluster.state.revision.position
        return answer
    }

    private static func finished(_ status: TaskStatus) -> Problem {
        let remedy = status == .failed ? "; resume it with a version instead" : ""
        return Problem(.wrongState, "only an unfinished task can be moved, and this one is \(status.name)\(remedy)")
    }
}

extension Problem {
    static let restoring = Problem(.taskBusy, "the task's checkpoints are being read from PostgreSQL; try again")
}
