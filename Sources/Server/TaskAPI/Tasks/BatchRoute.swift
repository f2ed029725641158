package import APICore
package import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import Synchronization
import Telemetry

/// `POST /api/v1/tasks/batch`. Each task is a submission of its own, with the policy, rate limit and audit record of
/// `POST /api/v1/tasks`.
package final class BatchRoute: RouteGroup, RequestHandler {
    private typealias Outcome = Result<TaskCommands.Accepted, Problem>

    private static let schemas: [NamedSchema] = [
        (
            "NewTasks",
            Schemas.object(
                [
                    "tasks": [
                        "type": "array", "minItems": 1, "maxItems": .integer(Int64(APILimits().batchTasks)),
                        "items": ["description": "A body of POST /api/v1/tasks. An invalid one fails alone."],
                    ],
                    "offset": ["type": "integer", "minimum": 0, "maximum": .integer(maximumOffset)],
                ], required: ["tasks"], isClosed: true)
        ),
        (
            "SubmittedTasks",
            Schemas.record([
                "accepted": Schemas.integer, "failed": Schemas.integer,
                "tasks": Schemas.list(
                    of: Schemas.record([
                        "task_id": Schemas.nullable(Schemas.string), "replayed": Schemas.boolean,
                        "error": ["anyOf": [Schemas.reference("Problem"), ["type": "null"]]],
                    ])),
            ])
        ),
    ]

    private static let maximumOffset: Int64 = 1_000_000_000

    package let context: APIContext
    private let submission: TaskSubmission
    private let authorizer: RouteAuthorizer
    /// The batches under way share one window, so that together they do not overload the node.
    private let active: Atomic<Int> = Atomic(0)

    package init(_ context: APIContext, submission: TaskSubmission, authorizer: RouteAuthorizer) {
        self.context = context
        self.submission = submission
        self.authorizer = authorizer
    }

    package var routes: [Route] { [route] }
    package var schemas: [NamedSchema] { Self.schemas }

    private var route: Route {
        Route(
            method: .post, path: "/api/v1/tasks/batch", access: .needs(.createTasks),
            traits: RouteTraits(requestClass: .waiting, bodyBytes: limits.batchBytes),
            operation: "create_tasks", summary: "Create many tasks. Each is accepted or fails by itself.",
            headers: ["Idempotency-Key"], body: .json(schema: "NewTasks", isOptional: false),
            responses: [.init(200, "The outcome of each task, in the order of the request.", schema: "SubmittedTasks")],
            handler: respond)
    }

    private func respond(_ call: Call) async throws(Problem) -> Answer {
        let (bodies, offset): ([ArraySlice<UInt8>], Int) = try tasks(in: call.body)
        let key: String? = try call.idempotencyKey(limits: limits)
        var item: Call = call
        item.path = TaskSubmission.route.path
        item.bind(to: TaskSubmission.route)
        // One trace must not get the spans of thousands of tasks.
        (item.body, item.trace) = ([], call.trace.sampled(false))
        _ = try await authorizer.guarded(TaskSubmission.route).handler(item)
        let outcomes: [Outcome] = await LogContext.with(trace: item.trace) {
            await submit(bodies, from: offset, as: item, key: key)
        }
        return .json(document(outcomes, call))
    }

    private func tasks(in body: [UInt8]) throws(Problem) -> (bodies: [ArraySlice<UInt8>], offset: Int) {
        // Each task is read again with the usual limits, and fails alone.
        var bounds: JSONLimits = .lenient
        bounds.depth = limits.jsonDepth + 2
        let node: JSONNode
        do throws(JSONError) { node = try JSONReader.read(body, limits: bounds) } catch { throw Problem(error) }
        guard case .object(let members) = node.value else {
            throw Problem(.invalid, "the body must be a JSON object, and is \(node.typeName)")
        }
        var names: Set<String> = ["tasks", "offset"]
        if let other = members.first(where: { names.remove($0.name) == nil }) {
            throw .invalid(other.name, "unknown or repeated field; valid fields: tasks, offset")
        }
        guard case .array(let elements)? = node["tasks"]?.value, (1...limits.batchTasks).contains(elements.count) else {
            throw .invalid("tasks", "must be an array of 1 to \(limits.batchTasks) tasks")
        }
        let given: Int64? = if let field = node["offset"] { field.integerValue } else { 0 }
        guard let offset = given, (0...Self.maximumOffset).contains(offset) else {
            throw .invalid("offset", "must be an integer from 0 to \(Self.maximumOffset)")
        }
        return (elements.map { body[$0.range] }, Int(offset))
    }

    /// After a failure that is not a task's own, the tasks that have not started get the same error.
    private func submit(_ bodies: [ArraySlice<UInt8>], from offset: Int, as item: Call, key: String?) async -> [Outcome]
    {
        active.add(1, ordering: .relaxed)
        defer { active.subtract(1, ordering: .relaxed) }
        return await withTaskGroup(of: (Int, Outcome).self) { group in
            var outcomes: [Outcome?] = [Outcome?](repeating: nil, count: bodies.count)
            var (next, running): (Int, Int) = (0, 0)
            var stop: Problem?
            while true {
                let window: Int = max(1, limits.batchWindow / active.load(ordering: .relaxed))
                while next < bodies.count, running < window, stop == nil {
                    group.addTask { [self, next] in
                        (next, await submit(bodies[next], at: offset + next, as: item, key: key))
                    }
                    (next, running) = (next + 1, running + 1)
                }
                guard let (index, outcome) = await group.next() else { break }
                (outcomes[index], running) = (outcome, running - 1)
                if case .failure(let problem) = outcome, problem.code.status >= 500 || problem.code == .rateLimited {
                    stop = stop ?? problem
                }
            }
            return outcomes.map { $0 ?? .failure(stop ?? Problem(.internal)) }
        }
    }

    private func submit(_ body: ArraySlice<UInt8>, at index: Int, as template: Call, key: String?) async -> Outcome {
        guard body.count <= limits.bodyBytes else {
            return .failure(Problem(.tooLarge, "the limit for one task is \(limits.bodyBytes) bytes"))
        }
        var item: Call = template
        item.body = Array(body)
        var idempotency: IdempotencyKey? = key.map { IdempotencyKey($0, of: item) }
        idempotency?.route += "/batch#\(index)"
        // Otherwise a batch above the rate limit would use it up again with each repetition, and never finish.
        let isRepeated: Bool = idempotency.map { cluster.state.knows($0, tenant: item.tenant) } ?? false
        if !isRepeated, let rate = context.rates.admit(item, to: TaskSubmission.route), !rate.isAdmitted {
            metrics.refusals.with("rate").increment()
            return .failure(rate.problem)
        }
        do throws(Problem) {
            return .success(try await submission.submit(item, under: idempotency))
        } catch {
            return .failure(error)
        }
    }

    private func document(_ outcomes: [Outcome], _ call: Call) -> [UInt8] {
        let accepted: Int = outcomes.count { (try? $0.get()) != nil }
        return JSONWriter.document { json in
            json.object { json in
                json.field("accepted", accepted)
                json.field("failed", outcomes.count - accepted)
                json.name("tasks")
                json.array(of: outcomes) { json, outcome in
                    json.object { json in
                        let task: TaskCommands.Accepted? = try? outcome.get()
                        json.field("task_id", task?.key.id)
                        json.field("replayed", task?.isReplayed ?? false)
                        json.name("error")
                        guard case .failure(let problem) = outcome else { return json.null() }
                        json.raw(problem.document(instance: call.path, requestID: call.requestID.rawValue))
                    }
                }
            }
        }
    }
}
