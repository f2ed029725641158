package import APICore
import APISupport
import Access
package import Automation
import ClusterState
import HTTPTypes
import Integrations
import JSON
import Orchestration
import RaftServer
import Storage
import SwiftProtobuf
import Telemetry

/// Builds the routes of integrations, deliveries, rules and schedules.
package struct AutomationRoutes: RouteGroup, RequestHandler {
    typealias Work = @Sendable (Automation, Request) async throws -> Answer

    struct Request: RequestHandler {
        var call: Call
        let caller: Caller
        /// A JSON object; empty if there is no body.
        let body: JSONValue
        let context: APIContext

        /// The first name in the path.
        var id: String { call.parameters[0] }

        func page(_ name: String, of kind: AutomationObject, _ listing: Listing) async throws(Problem) -> Answer {
            try await page(name, listing) { Automation.find(kind, $0, in: $1)?.owners }
        }

        /// - Parameter owners: returns nil for an element that is gone.
        func page(_ name: String, _ listing: Listing, owners: (String, ClusterState) -> DataOwners?)
            async throws(Problem) -> Answer
        {
            let ids = try await visible(listing.ids, owners: owners)
            let page = try PageRequest(call, limits).page(of: ids) { $0 }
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

    package let context: APIContext
    let automation: Automation
    let intake: any TaskIntake
    private let webhook: WebhookRoute

    package init(_ context: APIContext, automation: Automation, intake: any TaskIntake) {
        self.context = context
        self.automation = automation
        self.intake = intake
        webhook = WebhookRoute(automation, clock: context.clock)
    }

    package var routes: [Route] { [webhook.route] + integrations + deliveries + rules + schedules + control }
    package var schemas: [NamedSchema] { Schemas.automation }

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
        ) { call throws(Problem) in
            let node = call.body.isEmpty ? nil : try JSONNode.body(call.body, limits).node
            if body == "Nothing" { _ = try fields(of: call, known: []) }
            let caller = Caller(
                call.caller, act: call.act(), idempotency: isKeyed ? try idempotency(call) : nil)
            let request = Request(
                call: call, caller: caller, body: node.map(JSONValue.init) ?? [:], context: context)
            return try await Problem.offLoop { try await work(automation, request.authorized()) }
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
