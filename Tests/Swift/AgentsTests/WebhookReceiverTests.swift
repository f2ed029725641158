import Digests
import Glibc
import Integrations
import JSON
import LoopbackServer
import Testing
import TextEncoding

@testable import AgentRuntime
@testable import AnalysisKit
@testable import WebAgents

@Suite("Receivers of webhooks", .timeLimit(.minutes(2)))
struct WebhookReceiverTests {
    private static let secret = "quiet-harbour-81"
    /// Of Salesforce, which knows organisations in place of secrets.
    private static let organisation = "00D5e000000KQ2eEAG"

    private func judge(
        _ platform: IntegrationPlatform, tool: ReceiverTool = ReceiverTool(), secret: String? = nil,
        _ handler: @escaping LoopbackServer.Handler
    ) async throws -> Evidence {
        let server = try LoopbackServer(handler)
        defer { server.stop() }
        let secret = secret ?? (platform == .salesforce ? Self.organisation : Self.secret)
        let arguments: JSONValue = [
            "target": .string(server.url("/hooks")), "platform": .string(platform.rawValue), "secret": .string(secret),
        ]
        return try await run(tool, arguments, in: try TemporaryFolder())
    }

    private static func acknowledgement(_ isTaken: Bool) -> String {
        "<E:Envelope xmlns:E=\"urn:e\"><E:Body><notificationsResponse><Ack>\(isTaken)</Ack></notificationsResponse>"
            + "</E:Body></E:Envelope>"
    }

    /// Answers as the platform's documentation demands it.
    private static func careful(
        _ platform: IntegrationPlatform, _ connection: LoopbackConnection, _ request: LoopbackRequest
    ) throws -> LoopbackServer.Next {
        let key = Array(secret.utf8)
        let now = Int(time(nil))
        var (isSigned, moment) = (false, now)
        switch platform {
        case .github:
            let code = Hexadecimal.text(KeyedHash.code(key: key, request.body))
            isSigned = request["x-hub-signature-256"] == "sha256=\(code)"
        case .jira, .notion:
            let code = Hexadecimal.text(KeyedHash.code(key: key, request.body))
            let header = platform == .jira ? "x-hub-signature" : "x-notion-signature"
            isSigned = request[header] == "sha256=\(code)"
        case .slack:
            let sent = request["x-slack-request-timestamp"] ?? ""
            let code = Hexadecimal.text(KeyedHash.code(key: key, Array("v0:\(sent):\(request.text)".utf8)))
            (isSigned, moment) = (request["x-slack-signature"] == "v0=\(code)", Int(sent) ?? 0)
        case .n8n:
            let sent = request["webhook-timestamp"] ?? ""
            let text = "\(request["webhook-id"] ?? "").\(sent).\(request.text)"
            let code = KeyedHash.base64(KeyedHash.code(key: key, Array(text.utf8)))
            (isSigned, moment) = (request["webhook-signature"] == "v1,\(code)", Int(sent) ?? 0)
        case .salesforce:
            let isOwn = request.text.contains("<OrganizationId>\(organisation)<")
            try connection.respond(200, headers: ["Content-Type: text/xml"], acknowledgement(isOwn))
            return .keep
        }
        guard isSigned, abs(now - moment) <= 300 else {
            try connection.respond(401)
            return .keep
        }
        let challenge = try AgentJSON.decode(JSONValue.self, from: request.body)["challenge"]?.stringValue
        try connection.respond(200, headers: [], challenge ?? "")
        return .keep
    }

    @Test(
        "nothing is sent in the place of a Salesforce organisation's id that is none",
        arguments: [secret, "TOKEN=1\nKEY=2\n", "00D5e000000KQ2eEA", "00D5e000000KQ2eEAG\n", "00D5e000000KQ2é"])
    func organisation(_ text: String) async throws {
        await #expect(throws: AgentError.self) {
            _ = try await judge(.salesforce, secret: text) { _, request in
                Issue.record("sent: \(request.text)")
                return .close
            }
        }
    }

    @Test("one that does as the platform wants has no finding", arguments: IntegrationPlatform.allCases)
    func careful(platform: IntegrationPlatform) async throws {
        let seen = Journal<String>()
        let evidence = try await judge(platform) { connection, request in
            seen.add(request.text)
            #expect(request.method == "POST" && !request.headers.contains { $0.value.contains(Self.secret) })
            return try Self.careful(platform, connection, request)
        }
        #expect(evidence.findings.isEmpty, "\(evidence.findings)")
        let expected = [IntegrationPlatform.slack: 6, .n8n: 5, .salesforce: 3][platform] ?? 4
        #expect(seen.events.count == expected && evidence.metric("receiver_fitting") == Double(expected))
        #expect(evidence.coverage.share == 1 && !seen.events.contains { $0.contains(Self.secret) })
    }

    @Test("one that takes everything, and one that refuses what comes again, are told so")
    func careless() async throws {
        var planted: Set<String> = []
        var found: Set<String> = []
        func add(_ name: String, _ evidence: Evidence, _ rules: [String]) {
            planted.formUnion(rules.map { "\(name) receiver.\($0)" })
            found.formUnion(evidence.findings.map { "\(name) \($0.rule)" })
        }
        for platform in IntegrationPlatform.allCases {
            let evidence = try await judge(platform) { connection, _ in
                try connection.respond(200, headers: [], Self.acknowledgement(true))
                return .keep
            }
            let rules: [String] =
                switch platform {
                case .slack: ["challenge", "forged", "unsigned", "replay"]
                case .n8n: ["forged", "unsigned", "replay"]
                case .salesforce: ["forged"]
                case .github, .jira, .notion: ["forged", "unsigned"]
                }
            add(platform.rawValue, evidence, rules)
        }
        let known = Journal<String>()
        let forgetful = try await judge(.github) { connection, request in
            let name = request["x-github-delivery"] ?? ""
            guard !known.events.contains(name) else {
                try connection.respond(409)
                return .keep
            }
            known.add(name)
            guard request["x-hub-signature-256"] != nil else {
                try connection.respond(500)
                return .keep
            }
            return try Self.careful(.github, connection, request)
        }
        add("forgetful", forgetful, ["redelivery", "fails"])
        let score = (missed: planted.subtracting(found), invented: found.subtracting(planted))
        print("integration_agent, receivers: missed \(score.missed.sorted()), invented \(score.invented.sorted())")
        #expect(planted == found)
    }

    @Test("after a refused genuine event nothing more is sent")
    func refuses() async throws {
        let seen = Journal<Int>()
        let evidence = try await judge(.jira) { connection, _ in
            seen.add(1)
            try connection.respond(302, headers: ["Location: /elsewhere"])
            return .keep
        }
        #expect(evidence.findings.map(\.rule) == ["receiver.refuses"] && seen.events.count == 1)
        #expect(evidence.findings.first?.evidence == "A genuine event: status 302")
        #expect(evidence.coverage == Coverage(examined: 1, seen: 4))
    }

    @Test("an answer that comes after the platform's patience is late")
    func slow() async throws {
        let tool = ReceiverTool(answerTime: .nanoseconds(2))
        let evidence = try await judge(.github, tool: tool) { connection, request in
            try Self.careful(.github, connection, request)
        }
        #expect(evidence.findings.map(\.rule) == ["receiver.slow", "receiver.slow"])
        #expect(evidence.findings.allSatisfy { $0.severity == .high })
    }

    @Test("where nobody answers, the reason is the result")
    func silent() async throws {
        await #expect(throws: AgentError.self) { try await judge(.github) { _, _ in .close } }
    }
}
