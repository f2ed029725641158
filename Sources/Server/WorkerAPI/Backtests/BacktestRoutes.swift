package import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import RaftServer
import SwiftProtobuf
import Workers

/// A backtest gives unredacted records to workers and models, so every route needs the rights of an export.
package struct BacktestRoutes: RouteGroup, RequestHandler {
    private static let path = "/api/v1/backtests"
    private static let missing = Problem(.notFound, "backtest not found")

    private let work: WorkRoutes

    package init(_ work: WorkRoutes) { self.work = work }

    package var context: APIContext { work.context }
    package var schemas: [NamedSchema] { Schemas.backtests }

    package var routes: [Route] {
        let found = Route.Response(200, "The backtest.", schema: "Backtest")
        let waiting = RouteTraits(requestClass: .waiting)
        return [
            Route(
                method: .post, path: Self.path, access: .needs(.workQueues), traits: waiting,
                operation: "create_backtest",
                summary: "Replay recorded tasks with another version, model or prompt. Also needs task:execute.",
                headers: ["Idempotency-Key"], body: .json(schema: "BacktestRequest", isOptional: false),
                responses: [
                    .init(201, "The backtest has started.", schema: "Backtest"),
                    .init(404, "The agent or a task does not exist.", schema: "Problem"),
                    .init(409, "There is no record, or no worker for it.", schema: "Problem"),
                ]
            ) { call throws(Problem) in try await Problem.offLoop { try await create(call) } },
            Route(
                method: .get, path: Self.path, access: .needs(.workQueues), operation: "list_backtests",
                summary: "List backtests, the newest first.",
                query: [.init("agent", "Only those of this agent.", Schemas.string)],
                responses: [.init(200, "The backtests, without their runs.", schema: "BacktestList")], handler: list),
            Route(
                method: .get, path: "\(Self.path)/{backtest_id}", access: .needs(.workQueues),
                operation: "read_backtest", summary: "Get a backtest with its runs.", responses: [found]
            ) { call throws(Problem) in answer(try await backtest(named: call.parameters[0], call)) },
            Route(
                method: .get, path: "\(Self.path)/{backtest_id}/runs/{number}", access: .needs(.workQueues),
                operation: "read_backtest_run", summary: "Get a run beside its record, from the first difference.",
                responses: [.init(200, "The comparison.", schema: "BacktestComparison")], handler: readRun),
            Route(
                method: .post, path: "\(Self.path)/{backtest_id}/cancel", access: .needs(.workQueues),
                operation: "cancel_backtest", summary: "Cancel a backtest. Safe to repeat.", responses: [found]
            ) { call throws(Problem) in
                try await end(call, deleting: false)
                return answer(try await backtest(named: call.parameters[0], call))
            },
            Route(
                method: .delete, path: "\(Self.path)/{backtest_id}", access: .needs(.workQueues),
                operation: "delete_backtest", summary: "Cancel and delete a backtest.",
                responses: [.init(204, "Deleted.")]
            ) { call throws(Problem) in
                try await end(call, deleting: true)
                return nothing()
            },
        ]
    }

    // MARK: Starting

    private func create(_ call: Call) async throws(Problem) -> Answer {
        let body = try fields(of: call, known: BacktestRequest.fields)
        let request = try BacktestRequest(body, limits: limits, now: clock())
        try await require(.executeTasks, for: "a backtest replays tasks", call)
        try await newest().require(version: ClusterState.backtestsSince, for: "a backtest")
        var command = BacktestRequested()
        if let key = try idempotency(call) { command.idempotency = key }
        // A repeated request must succeed even if its worker or its records have gone.
        if !command.hasIdempotency || !cluster.state.knows(command.idempotency, tenant: call.tenant) {
            try await prepare(&command, from: request, call)
        }
        switch try await commit(.backtestRequested(command), call) {
        case .done(let id): return created(try await backtest(named: BacktestRecord.name(of: id), call))
        case .rejected(.repeated(let name)): return repeated(created(try await backtest(named: name, call)))
        case .rejected(.tooMany(let limit)):
            throw Problem(.wrongState, "a user can run \(limit) backtests at a time; wait for one, or cancel it")
        case .rejected(let rejection): throw refusal(rejection)
        case .task, .replayed, .batch: throw Problem(WorkerError.unexpectedOutcome)
        }
    }

    private func prepare(_ command: inout BacktestRequested, from request: BacktestRequest, _ call: Call)
        async throws(Problem)
    {
        var spec = try spec(for: request, call)
        let tasks = try await BacktestSelection(work: work, agent: spec.agent, call: call).candidates(request.tasks)
        for task in tasks {
            for step in task.steps {
                var run = BacktestRun()
                run.taskID = task.id
                run.step = step
                command.runs.append(run)
            }
        }
        guard command.runs.count <= BacktestLimits.runs else {
            throw .invalid("limit", "these tasks have more than \(BacktestLimits.runs) steps of the agent")
        }
        try addControlRuns(request.repeats, to: &command)
        spec.owners = Set(tasks.map(\.ownership)).map { BacktestOwner($0) }
        for team in Set(spec.owners.map(\.team)) where !spec.scorer.isEmpty {
            _ = try await work.children.prepare(scoring: [:], for: spec, team: team)
        }
        try await requireWorker(for: spec, version: spec.version, call)
        if request.repeats > 0 { try await requireWorker(for: spec, version: spec.controlVersion, call) }
        command.spec = spec
    }

    /// They come last, so that the others have their numbers and the budget first.
    private func addControlRuns(_ repeats: Int, to command: inout BacktestRequested) throws(Problem) {
        guard repeats > 0 else { return }
        try cluster.state.require(version: ClusterState.verdictsSince, for: "repeat")
        guard command.runs.count * (repeats + 1) <= BacktestLimits.runs else {
            throw .invalid("repeat", "would give more than \(BacktestLimits.runs) runs; lower it, or the limit")
        }
        var controls = command.runs
        for place in controls.indices { controls[place].isControl = true }
        command.runs += repeatElement(controls, count: repeats).joined()
    }

    private func requireWorker(for spec: BacktestSpec, version: String, _ call: Call) async throws(Problem) {
        guard await !work.workers.presence.findsWorker(for: spec, version: version, tenant: call.tenant) else { return }
        let wanted = version.isEmpty ? "" : " with version \(version)"
        throw Problem(
            .wrongState,
            "there is no worker for \(spec.queue)\(wanted) that has the agent \(spec.agent) and supports backtests")
    }

    private func spec(for request: BacktestRequest, _ call: Call) throws(Problem) -> BacktestSpec {
        let state = cluster.state
        guard let agent = state.agent(tenant: call.tenant, id: request.agent)?.record,
            call.caller.reaches(agent.ownership), !agent.spec.queue.isEmpty
        else { throw Problem(.notFound, "there is no agent \(request.agent) that a worker of your teams runs") }
        try work.require(agent.spec.queue, call.caller)
        var spec = BacktestSpec()
        spec.grant = call.caller.grant(in: state)
        spec.team = call.caller.teams.contains(agent.spec.team) ? agent.spec.team : try team(nil, call)
        spec.agent = request.agent
        spec.queue = agent.spec.queue
        spec.isConversation = agent.spec.isConversation
        let deployed = state.queue(tenant: call.tenant, name: spec.queue).deployment.current
        spec.version = request.version ?? deployed
        if request.repeats > 0 { spec.controlVersion = deployed }
        spec.isModelDefault = request.model == nil && agent.spec.isModelDefault
        spec.isPromptDefault = request.prompt == nil && agent.spec.isPromptDefault
        spec.model = request.model ?? agent.spec.model
        spec.prompt = request.prompt ?? agent.spec.prompt
        spec.scorer = request.scorer ?? ""
        spec.budgetMicroUsd = request.budgetMicroUSD
        return spec
    }

    // MARK: Reading and ending

    private func list(_ call: Call) async throws(Problem) -> Answer {
        let agent = call.query["agent"]
        var visible: [BacktestRecord] = []
        for backtest in try await newest().backtests.reversed() where agent == nil || agent == backtest.spec.agent {
            if try await isVisible(backtest, call) { visible.append(backtest) }
        }
        return .json { json in
            json.name("backtests")
            json.array(of: visible) { json, backtest in json.object { backtest.writeSummary(to: &$0) } }
        }
    }

    private func readRun(_ call: Call) async throws(Problem) -> Answer {
        let backtest = try await backtest(named: call.parameters[0], call)
        guard let number = Int(call.parameters[1]), backtest.runs.indices.contains(number) else {
            throw Problem(.notFound, "the backtest has the runs 0 to \(backtest.runs.count - 1)")
        }
        return .json { backtest.writeComparison(ofRun: number, in: cluster.state, to: &$0) }
    }

    private func end(_ call: Call, deleting: Bool) async throws(Problem) {
        var command = BacktestEnded()
        command.backtest = try await backtest(named: call.parameters[0], call).id
        command.deletes = deleting
        if case .rejected(let rejection) = try await commit(.backtestEnded(command), call) { throw refusal(rejection) }
    }

    private func backtest(named name: String, _ call: Call) async throws(Problem) -> BacktestRecord {
        guard let id = BacktestRecord.id(named: name), let backtest = try await newest().backtest(id),
            try await isVisible(backtest, call)
        else { throw Self.missing }
        return backtest
    }

    private func isVisible(_ backtest: BacktestRecord, _ call: Call) async throws(Problem) -> Bool {
        let caller = call.caller
        let spec = backtest.spec
        guard backtest.tenant == call.tenant, caller.may(.executeTasks), caller.mayWork(on: spec.queue) else {
            return false
        }
        let owners = [Ownership(owner: spec.grant.user, team: spec.team)] + spec.owners.map(\.ownership)
        let requests = owners.map { ObjectAuthorizer.Request(.executeTasks, of: $0, in: call.policyContext) }
        return try await context.objects.decisions(on: requests, for: caller).allSatisfy { $0 == .allowed }
    }

    private func commit(_ body: Command.OneOf_Body, _ call: Call) async throws(Problem) -> Outcome {
        do throws(RequestError) {
            return try await propose(body, for: call)
        } catch {
            throw Problem(write: error)
        }
    }

    private func answer(_ backtest: BacktestRecord) -> Answer {
        .json { backtest.write(in: cluster.state, to: &$0) }
    }

    private func created(_ backtest: BacktestRecord) -> Answer {
        var answer = answer(backtest)
        answer.status = 201
        answer.headers[.location] = "\(Self.path)/\(backtest.name)"
        return answer
    }
}

extension BacktestOwner {
    fileprivate init(_ ownership: Ownership) {
        self.init()
        user = ownership.owner
        team = ownership.team
        assignee = ownership.assignee ?? ""
    }

    fileprivate var ownership: Ownership { Ownership(owner: user, team: team, assignee: assignee) }
}
