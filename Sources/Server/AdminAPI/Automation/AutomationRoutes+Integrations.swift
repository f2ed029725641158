import APICore
import Access
import Automation
import HTTPTypes
import Integrations
import JSON

extension AutomationRoutes {
    var integrations: [Route] {
        let (all, one) = ("/integrations", "/integrations/{integration_id}")
        let integration = [Route.Response(200, "The integration, without its credentials.", schema: "Integration")]
        return [
            route(
                .get, "/platforms", .needs(.readIntegrations), "list_platforms",
                "Describe each platform's settings, credentials, actions and events, and the task events.",
                responses: [.init(200, "The platforms.", schema: "PlatformList")]
            ) { _, _ in
                .json([
                    "platforms": .array(IntegrationPlatform.allCases.map(\.connector.json)),
                    "task_events": TaskEvents.types.json,
                ])
            },
            route(
                .get, all, .needs(.readIntegrations), "list_integrations", "List integrations.",
                query: PageRequest.parameters,
                responses: [.init(200, "A page of integrations.", schema: "IntegrationList")]
            ) { try await $1.page("integrations", of: .integration, try await $0.integrations()) },
            route(
                .post, all, .needs(.changeIntegrations), "create_integration", "Connect an account on a platform.",
                body: "NewIntegration", isKeyed: true,
                responses: [.init(201, "The integration.", schema: "Integration")]
            ) { $1.created(try await $0.saveIntegration($1.body, changing: nil, by: $1.caller), id: "integration_id") },
            route(
                .get, one, .needs(.readIntegrations), "read_integration", "Get an integration.", responses: integration
            ) {
                .json(try await $0.integration($1.id))
            },
            route(
                .patch, one, .needs(.changeIntegrations), "change_integration",
                "Change an integration. Members of config and credentials are merged; null removes one.",
                body: "IntegrationChange", responses: integration
            ) { .json(try await $0.saveIntegration($1.body, changing: $1.id, by: $1.caller)) },
            route(
                .delete, one, .needs(.changeIntegrations), "delete_integration",
                "Delete an integration and its credentials. Its pending deliveries fail.",
                responses: [.init(204, "Deleted.")]
            ) {
                try await $0.deleteIntegration($1.id, by: $1.caller)
                return Answer(status: 204)
            },
            route(
                .post, one + "/test", .needs(.useIntegrations), "test_integration",
                "Call the platform with the credentials, without changing anything there.", body: "Nothing",
                responses: [.init(200, "The outcome, also if the call has failed.", schema: "IntegrationTest")]
            ) { .json(try await $0.testIntegration($1.id)) },
            route(
                .post, one + "/handshake", .needs(.changeIntegrations), "verify_integration",
                "Wait 10 minutes for Notion's verification token. Once it has arrived, the next call returns it, once.",
                body: "Nothing", responses: [.init(200, "The state of the handshake.", schema: "Handshake")]
            ) {
                var answer = Answer.json(try await $0.handshake($1.id, by: $1.caller))
                answer.headers[.cacheControl] = "no-store"
                return answer
            },
            route(
                .get, one + "/events", .needs(.readIntegrations), "list_integration_events",
                "List recent inbound events with what rules did, newest first. The ID `tasks` lists task events.",
                query: PageRequest.parameters, responses: [.init(200, "A page of events.", schema: "InboundEventList")]
            ) { automation, request in
                try await request.page("events", automation.events(from: request.id)) {
                    Automation.owners(ofEvent: $0, from: request.id, in: $1)
                }
            },
            trigger,
        ]
    }

    private var trigger: Route {
        var route = route(
            .post, "/integrations/{integration_id}/trigger", .needs(.useIntegrations), "trigger_integration",
            "Perform an action exactly once. With `Prefer: wait`, the response waits for the outcome.", body: "Trigger",
            isKeyed: true, responses: [.init(202, "The delivery is committed.", schema: "Delivery")]
        ) { [waits = context.waits] automation, request in
            var delivery = try await automation.trigger(request.id, request.body, by: request.caller)
            let id = delivery["delivery_id"]?.stringValue ?? ""
            // A duplicate returns the first delivery, which may be about a task that the caller cannot read.
            _ = try await request.require(.delivery, id)
            if let seconds = try request.call.wait(limits: request.limits) {
                let later = await waits.run(limit: request.limits.waiters) {
                    await automation.delivery(id, waiting: .seconds(seconds))
                }
                delivery = later.flatMap(\.self) ?? delivery
            }
            var answer = Answer.json(delivery.written(), status: 202)
            answer.headers[.location] = "/api/v1/deliveries/\(id)"
            return answer
        }
        route.headers.append("Prefer")
        return route
    }

    var deliveries: [Route] {
        let one = "/deliveries/{delivery_id}"
        let (delivery, page) = (
            [Route.Response(200, "The delivery.", schema: "Delivery")],
            [Route.Response(200, "A page of deliveries.", schema: "DeliveryList")]
        )
        let status = QueryParameter("status", "Only deliveries in this state.", Schemas.deliveryStatus)
        let filters: [QueryParameter] = [
            .init("integration", "The name or ID of an integration, or `callback`.", Schemas.filled),
            .init("task_id", "Only deliveries about this task.", Schemas.filled),
        ]
        return [
            route(
                .get, "/deliveries", .needs(.readIntegrations), "list_deliveries",
                "List recent deliveries, newest first.",
                query: PageRequest.parameters + [status] + filters,
                responses: page + [.init(404, "There is no such integration.", schema: "Problem")]
            ) {
                try await $1.deliveries($0, integration: $1.call.query["integration"], task: $1.call.query["task_id"])
            },
            route(
                .get, "/integrations/{integration_id}/deliveries", .needs(.readIntegrations),
                "list_integration_deliveries",
                "List an integration's recent deliveries, newest first.", query: PageRequest.parameters + [status],
                responses: page
            ) { try await $1.deliveries($0, integration: $1.id, task: nil) },
            route(
                .get, "/tasks/{task_id}/callbacks", .needs(.readTasks), "list_callbacks",
                "List a task's recent callbacks with their requests and responses.", query: PageRequest.parameters,
                responses: page
            ) { try await $1.deliveries($0, integration: "callback", task: $1.id) },
            route(
                .get, "/callback-keys", .needs(.readTasks), "list_callback_keys",
                "Get the Ed25519 public keys that verify callbacks without a callback_secret.",
                responses: [.init(200, "The keys.", schema: "CallbackKeys")]
            ) { automation, _ in .json(try await automation.callbackKeys()) },
            route(
                .get, one, .needs(.readIntegrations), "read_delivery",
                "Get a delivery with its requests and responses.",
                responses: delivery
            ) { .json(try await $0.delivery($1.id)) },
            route(
                .post, one + "/redeliver", .needs(.useIntegrations), "redeliver_delivery",
                "Send a failed, uncertain or delivered delivery again.", body: "Nothing", isKeyed: true,
                responses: delivery
            ) { .json(try await $0.redeliver($1.id, by: $1.caller)) },
            route(
                .post, one + "/resolve", .needs(.useIntegrations), "resolve_delivery",
                "Mark an uncertain or pending delivery as delivered or failed, without sending it.", body: "Resolution",
                isKeyed: true, responses: delivery
            ) { automation, request in
                let status = request.body["status"]
                guard request.body.objectValue?.count == 1, status == "delivered" || status == "failed" else {
                    throw Problem.invalid("status", "must be delivered or failed, and the only field")
                }
                return .json(
                    try await automation.resolve(request.id, isDelivered: status == "delivered", by: request.caller))
            },
        ]
    }
}

extension AutomationRoutes.Request {
    fileprivate func deliveries(_ automation: Automation, integration: String?, task: String?) async throws -> Answer {
        let status = call.query["status"].map(Delivery.Status.init)
        if status == .some(nil) {
            throw Problem.badRequest(
                "status", "must be one of \(Delivery.Status.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        if task == "" { throw Problem.badRequest("task_id", "must not be empty") }
        if integration == "" { throw Problem.badRequest("integration", "must not be empty") }
        if let integration, integration != "callback" { _ = try await require(.integration, integration) }
        return try await page(
            "deliveries", of: .delivery,
            try await automation.deliveries(integration: integration, status: status ?? nil, task: task))
    }
}
