import APICore
import APISupport
import Automation
import Egress
import HTTPTypes
import Integrations
import JSON
import Synchronization
import Telemetry

/// Receives the platforms' webhooks. The signature authenticates the sender, so the route itself is open.
final class WebhookRoute: Sendable {
    static let bodyBytes: Int = 25 << 20
    /// The most that this node holds of bodies that are not verified yet. Small bodies have a share of their own, so that
    /// large ones cannot keep them out.
    static let unverifiedBytes: (large: Int, all: Int) = (100 << 20, 132 << 20)
    private static let smallBytes: Int = 256 << 10
    private static let uploadTime = Duration.seconds(30)

    private let automation: Automation
    private let clock: @Sendable () -> WallTime
    private let held = Atomic<Int>(0)

    init(_ automation: Automation, clock: @escaping @Sendable () -> WallTime) {
        self.automation = automation
        self.clock = clock
    }

    var route: Route {
        Route(
            method: .post, path: "/api/v1/integrations/webhooks/{platform}", access: .open, takesOtherQuery: true,
            operation: "receive_webhook",
            summary: "Receive a platform's webhook. It is committed before it is acknowledged.",
            query: [
                .init("integration", "The integration's ID. Optional if the platform has only one.", Schemas.filled),
                .init("token", "For Salesforce, which signs nothing: the webhook secret.", Schemas.string),
            ], body: .stream(mayBeEmpty: false),
            responses: [
                .init(200, "Acknowledged, in the form that the platform expects."),
                .init(401, "The signature is missing or wrong.", schema: "Problem"),
                .init(404, "There is no such integration.", schema: "Problem"),
                .init(409, "The integration's credentials are unusable.", schema: "Problem"),
                .init(413, "The body exceeds 25 MiB.", schema: "Problem"),
                .init(422, "The body cannot be read.", schema: "Problem"),
            ], handler: receive)
    }

    private func receive(_ call: Call) async throws(Problem) -> Answer {
        guard let platform = IntegrationPlatform(rawValue: call.parameters[0]), let stream = call.stream else {
            throw Problem(
                .notFound, "valid platforms: \(IntegrationPlatform.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        guard call.header(.contentLength).flatMap({ Int($0) }) ?? 0 <= Self.bodyBytes else { throw Self.tooLarge }
        return try await Problem.offLoop { [self] in
            var body: [UInt8] = []
            defer { held.subtract(body.count, ordering: .relaxed) }
            // First, so that a refusal reaches a sender that is still writing.
            try await read(stream, into: &body)
            let id = try await automation.webhookTarget(platform, call.query["integration"])
            let webhook = Webhook(
                headers: call.head.headerFields.map { HTTPHeader($0.name.rawName, $0.value) },
                token: call.query["token"].map(Secret.init), body: body,
                now: clock().microsecondsSince1970 / 1_000_000)
            let (reply, events) = try await automation.receive(webhook, for: id)
            return reply.map { .text($0.body, type: $0.contentType) } ?? .json { $0.field("new_events", events) }
        }
    }

    private func read(_ stream: StreamedBody, into body: inout [UInt8]) async throws {
        let end = ContinuousClock.now + Self.uploadTime
        try await stream.read { next in
            while let piece = try await next() {
                guard body.count + piece.count <= Self.bodyBytes else { throw Self.tooLarge }
                guard ContinuousClock.now < end else {
                    throw Problem(.requestTimeout, "the body did not arrive within 30 seconds")
                }
                body += piece
                let limit = body.count > Self.smallBytes ? Self.unverifiedBytes.large : Self.unverifiedBytes.all
                guard held.add(piece.count, ordering: .relaxed).newValue <= limit else {
                    throw Problem(.overloaded, "this node holds too many unverified webhook bodies")
                }
            }
        }
    }

    private static var tooLarge: Problem { Problem(.tooLarge, "a webhook can have at most \(bodyBytes >> 20) MiB") }
}
