import Access
public import Automation
public import ClusterState
import HTTPTypes
import Integrations
import JSON
import Orchestration
public import RaftServer
import Storage
import SwiftProtobuf
import Telemetry

/// The cluster, as automation uses it.
public struct ClusterAutomationLog: AutomationLog {
    private let cluster: any ClusterService

    public init(_ cluster: any ClusterService) { self.cluster = cluster }

    public var state: ClusterState { cluster.state }
    public var leads: Bool { cluster.status?.isLeader == true && cluster.hasRecovered }

    public func newest() async throws(RequestError) -> ClusterState { try await cluster.read(.strong) }

    public func propose(_ body: Command.OneOf_Body, act: Act?) async throws(RequestError) -> Outcome {
        try await cluster.propose(body, tenant: Cluster.defaultTenant, act: act?.redacted)
    }
}

extension Problem {
    init(_ error: AutomationError) {
        switch error {
        case .invalid(let faults): self.init(.invalid, fields: faults.map { FieldProblem($0.field, $0.message) })
        case .notFound: self.init(.notFound, error.description)
        case .conflict(let reason): self.init(.wrongState, reason)
        case .forbidden(let reason): self.init(.forbidden, reason)
        case .unauthorized(let reason): self.init(.unauthenticated, reason)
        case .unavailable(let reason): self.init(.notReady, reason)
        case .read(let cause): self.init(read: cause)
        case .write(let cause): self.init(write: cause)
        case .rejected(let rejection): self.init(rejection)
        }
    }
}

extension AutomationError {
    fileprivate init(_ problem: Problem) {
        let reason = problem.detail ?? problem.code.title
        self =
            if problem.code.status >= 500 { .unavailable(reason) } else if !problem.fields.isEmpty {
                .invalid(problem.fields.map { FieldFault($0.field, $0.message) })
            } else if problem.code == .notFound { .notFound("task") } else if problem.code == .forbidden {
                .forbidden(reason)
            } else { .conflict(reason) }
    }
}

/// Checks the tasks of rules and schedules like those of clients.
struct HandlersIntake: TaskIntake {
    let handlers: Handlers

    func prepare(_ body: JSONValue, for principal: Principal) async throws(AutomationError) -> PreparedTask {
        var random = SystemRandomNumberGenerator()
        let (path, requestID) = ("/api/v1/tasks", RequestID.accepting(nil, using: &random))
        let call = Call(
            head: HTTPRequest(method: .post, scheme: nil, authority: nil, path: path), parameters: [], query: .none,
            body: body.written(), principal: principal, origin: Origin(address: "", requestID: requestID.rawValue),
            requestID: requestID, trace: .continuing(traceparent: [], tracestate: [], sampled: false, using: &random),
            path: path, template: path)
        do throws(Problem) {
            let (submission, downloads) = try await handlers.submission(call)
            return PreparedTask(submission, downloads: downloads)
        } catch {
            throw AutomationError(error)
        }
    }

    func task(_ id: String) async throws(AutomationError) -> (task: StoredTask, findings: TaskFindings) {
        do throws(Problem) {
            guard let key = TaskKey(tenant: Cluster.defaultTenant, id: id) else { throw handlers.notFound }
            let task = try await handlers.document(key, handlers.cluster.state, isStrong: false)
            return (
                task,
                try await Problem.offLoop { [files = handlers.files] in try await TaskFindings(of: task, in: files) }
            )
        } catch {
            throw AutomationError(error)
        }
    }
}

/// Builds the routes of integrations, deliveries, rules and schedules.
struct AutomationRoutes: Sendable {
    typealias Work = @Sendable (Automation, Request) async throws -> Answer

    struct Request: Sendable {
        let call: Call
        let caller: Caller
        /// A JSON object; empty if there is no body.
        let body: JSONValue
        let limits: APILimits

        /// The first name in the path.
        var id: String { call.parameters[0] }

        func page(_ name: String, _ listing: Listing) throws(Problem) -> Answer {
            let page = try PageRequest(call, limits).page(of: listing.ids) { $0 }
            var answer = Answer.json { writer in
                writer.name(name)
                writer.array(of: page.elements) { $0.raw(listing.json($1).written()) }
                page.writeEnd(to: &writer)
            }
            answer.link(next: page.next, of: call)
            return answer
        }

        func created(_ value: JSONValue, id: String) -> Answer {
            var answer = Answer.json(value.written(), status: 201)
            answer.headers[.location] = "\(call.path)/\(value[id]?.stringValue ?? "")"
            return answer
        }
    }

    let handlers: Handlers

    var intake: HandlersIntake { HandlersIntake(handlers: handlers) }
    var routes: [Route] { [WebhookRoute(handlers).route] + integrations + deliveries + rules + schedules + control }

    /// - Parameters:
    ///   - body: the name of its schema.
    ///   - isKeyed: whether it supports `Idempotency-Key`.
    func route(
        _ method: HTTPRequest.Method, _ path: String, _ access: Route.Access, _ operation: String, _ summary: String,
        query: [QueryParameter] = [], body: String? = nil, isKeyed: Bool = false, responses: [Route.Response],
        _ work: @escaping Work
    ) -> Route {
        let conflict = Route.Response(409, "The request conflicts with the current state.", schema: "Problem")
        return Route(
            method: method, path: "/api/v1" + path, access: access, operation: operation, summary: summary,
            query: query,
            headers: isKeyed ? ["Idempotency-Key"] : [],
            body: body.map { .json(schema: $0, isOptional: ["Nothing", "DryRunRequest"].contains($0)) } ?? .none,
            responses: responses + [conflict]
        ) { [handlers] call throws(Problem) in
            let node = call.body.isEmpty ? nil : try JSONNode.body(call.body, handlers.limits).node
            if body == "Nothing" { _ = try handlers.fields(of: call, known: []) }
            let caller = Caller(
                call.caller, act: call.act(), idempotency: isKeyed ? try handlers.idempotency(call) : nil)
            let request = Request(
                call: call, caller: caller, body: node.map(JSONValue.init) ?? [:], limits: handlers.limits)
            let automation = try handlers.requireAutomation()
            return try await Problem.offLoop { try await work(automation, request) }
        }
    }

    private var control: [Route] {
        let operators = Route.Access.needsOne(of: [.changeIntegrations, .changeCluster])
        let status = [Route.Response(200, "The status.", schema: "AutomationStatus")]
        return [
            route(
                .get, "/automation", .needsOne(of: [.readTasks, .readIntegrations, .readCluster]), "read_automation",
                "Get whether deliveries, rules and schedules are paused, and how much work waits.", responses: status
            ) { automation, _ in .json(try await automation.status()) },
            route(
                .post, "/automation/pause", operators, "pause_automation",
                "Pause deliveries, rules, schedules and token refresh. Webhooks are still accepted.", body: "Nothing",
                responses: status
            ) { .json(try await $0.setPaused(true, by: $1.caller)) },
            route(
                .post, "/automation/resume", operators, "resume_automation",
                "Resume after a pause or a restore from backup.", body: "Nothing", responses: status
            ) { .json(try await $0.setPaused(false, by: $1.caller)) },
        ]
    }
}

extension Answer {
    static func json(_ value: JSONValue) -> Answer { .json(value.written()) }
}
