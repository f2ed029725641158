import JSON
import LoopbackServer
import PlantedFaults
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import WebAgents

@Suite("Integration")
struct IntegrationAgentTests {
    private func check(
        _ folder: TemporaryFolder, target: String? = nil, _ parameters: [String: JSONValue], limits: Limits = Limits()
    ) async throws -> AgentResult {
        let context = AgentContext(
            workspace: try Workspace(roots: [folder.path]), threads: testThreads, client: testClient, limits: limits)
        return try await Agent(.integration(limits: limits)).run(
            AgentInput(target: target, parameters: parameters), in: context)
    }

    // MARK: Signatures

    /// What the platforms give as examples in their documentation.
    @Test(
        "documented examples hold",
        arguments: [
            SignedExample(
                "github", "It's a Secret to Everybody", "Hello, World!",
                "X-Hub-Signature-256: sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17"),
            SignedExample(
                "slack", "8f742231b10e8888abcd99yyyzzz85a5",
                "token=xyzz0WbapA4vBCDEFasx0q6G&team_id=T1DC2JH3J&team_domain=testteamnow&channel_id=G8PSS9T3V"
                    + "&channel_name=foobar&user_id=U2CERLKJA&user_name=roadrunner&command=%2Fwebhook-collect&text="
                    + "&response_url=https%3A%2F%2Fhooks.slack.com%2Fcommands%2FT1DC2JH3J%2F397700885554"
                    + "%2F96rGlfmibIGlgcZRskXaIFfN&trigger_id=398738663015.47445629121.803a0bc887a14d10d2c447fce8b6703c",
                "X-Slack-Signature: v0=a2114d57b48eac39b9ad189dd8316235a7b4a8d21a10bd27519666489c69b503\n"
                    + "X-Slack-Request-Timestamp: 1531420618", at: "1531420620"),
            SignedExample(
                // amas:ignore -- the test vector of the Standard Webhooks specification
                "n8n", "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", #"{"test": 2432232314}"#,
                "webhook-id: msg_p5jXN8AQM9LWM0D4loKWxJek\nwebhook-timestamp: 1614265330\n"
                    + "webhook-signature: v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=", at: "2021-02-25T15:02:11Z"),
        ])
    func documented(example: SignedExample) async throws {
        let folder = try TemporaryFolder()
        let result = try await check(folder, example.parameters)
        #expect(result.findings.isEmpty && result.success, "\(result.findings)")
        #expect(result.summary.contains(" holds"))
        var changed = example.parameters
        changed["body"] = .string(example.body + "!")
        #expect(try await check(folder, changed).findings.map(\.rule) == ["webhook.signature-mismatch"])
    }

    @Test("why a signature does not fit is told, at the line that shows it")
    func planted() async throws {
        let folder = try TemporaryFolder()
        var planted: Set<Planted> = []
        var found: Set<Planted> = []
        for request in RecordedFaults.all {
            try folder.write(request.name, request.text)
            try folder.write("secret", RecordedFaults.secret + "\n")
            let result = try await check(
                folder, target: request.name,
                [
                    "platform": .string(request.platform), "secret_file": "secret",
                    "received_at": .string(String(RecordedFaults.time + 2)),
                ])
            if let rule = request.rule { planted.insert(Planted(rule, request.name, request.line)) }
            found.formUnion(result.findings.map(Planted.init))
            let text = String(decoding: result.json, as: UTF8.self)
            #expect(!text.contains(RecordedFaults.secret) && result.findings.allSatisfy { !$0.evidence.isEmpty })
        }
        let score = DetectionScore(planted: planted, found: found)
        print("integration_agent: \(score)")
        #expect(score.isPerfect, "\(score)")
    }

    @Test("the same body in another form is recognised, and the form named")
    func rewritten() throws {
        let sent = #"{"a":{"b":[1,-2.5e3,true,[],{}],"url":"https:\/\/example.com","name":"J\u00fcrgen \ud83d\udc49"}}"#
        let read = """
            {
              "a": {
                "b": [
                  1,
                  -2.5e3,
                  true,
                  [],
                  {}
                ],
                "url": "https://example.com",
                "name": "Jürgen 👉"
              }
            }
            """
        func name(of text: String, as other: String) throws -> String? {
            try JSONForms.name(of: Array(text.utf8), interrupt: Interrupt()) { $0 == Array(other.utf8) }
        }
        #expect(
            try name(of: read, as: sent) == "without blanks, slashes as \\/ and other letters than ASCII as \\u…")
        #expect(try name(of: sent, as: read) == "indented by two blanks")
        #expect(
            try name(of: #"{"a": "<b>"}"#, as: #"{"a":"\u003cb\u003e"}"#) == "without blanks and <, > and & as \\u…")
        for broken in ["", "{", "[\"a", "{\"a\\", "[\"\\ud83d\"]", "]", "{\u{0}}", "plain", "[\"\\u12\"]"] {
            #expect(try name(of: broken, as: "never") == nil)
        }
    }

    @Test("recorded requests are taken up to their limits")
    func limits() async throws {
        let folder = try TemporaryFolder()
        let request = RecordedFaults.genuine(platform: "github", body: "{\"a\":  1}", headers: ["A: 1", "B: 2"])
        let bytes = request.utf8.count
        try folder.write("request", request)
        try folder.write("secret", RecordedFaults.secret)
        let arguments: JSONValue = ["target": "request", "platform": "github", "secret_file": "secret"]
        var limits = Limits()
        (limits.web.webhookBytes, limits.web.webhookHeaders) = (bytes, 3)
        limits.web.webhookSecretBytes = RecordedFaults.secret.utf8.count
        #expect(try await run(SignatureTool(), arguments, in: folder, limits: limits).findings.isEmpty)
        let bounded: [WritableKeyPath<Limits, Int>] = [
            \.web.webhookBytes, \.web.webhookHeaders, \.web.webhookSecretBytes,
        ]
        for limit in bounded {
            var lower = limits
            lower[keyPath: limit] -= 1
            let less = lower
            await #expect(throws: AgentError.self) {
                try await run(SignatureTool(), arguments, in: folder, limits: less)
            }
        }
        let spaced = RecordedFaults.genuine(platform: "github", body: "{\"a\": 1}", headers: [])
        try folder.write("request", spaced.replacing("{\"a\": 1}", with: "{\"a\":1}"))
        limits.web.rewrittenBodyBytes = 7
        let told = try await run(SignatureTool(), arguments, in: folder, limits: limits)
        #expect(told.findings.map(\.rule) == ["webhook.body-changed"])
        limits.web.rewrittenBodyBytes = 6
        let untold = try await run(SignatureTool(), arguments, in: folder, limits: limits)
        #expect(untold.findings.map(\.rule) == ["webhook.signature-mismatch"])
    }

    @Test("what is missing in a task is named")
    func refused() async throws {
        let folder = try TemporaryFolder()
        for (parameters, field) in [
            (["body": "{}"], "parameters.platform"), (["body": "{}", "platform": "github"], "parameters.secret"),
            (["object": "{}", "from": "github"], "parameters.to"),
            (["object": "{}", "from": "github", "to": "jira"], "parameters.object"),
        ] as [([String: JSONValue], String)] {
            let error = await #expect(throws: AgentError.self) { try await check(folder, parameters) }
            guard case .invalidInput(let problems) = error else {
                Issue.record("\(String(describing: error))")
                continue
            }
            #expect(problems.map(\.field) == [field])
        }
    }

    // MARK: API documents

    @Test("the document of an endpoint is found where servers keep it, and so are its faults")
    func endpoint() async throws {
        let server = try LoopbackServer { connection, request in
            switch request.target {
            case "/": try connection.respond(200, headers: ["Content-Type: text/html"], "<h1>Parcels</h1>")
            case "/linked": try connection.respond(404, headers: ["Link: </docs/api>; rel=\"service-desc\""])
            case "/openapi.yaml", "/docs/api": try connection.respond(200, headers: [], APIDocuments.faulty)
            default: try connection.respond(404)
            }
            return .keep
        }
        defer { server.stop() }
        let folder = try TemporaryFolder()
        for (path, document) in [("/", "/openapi.yaml"), ("/linked", "/docs/api"), ("/docs/api", "/docs/api")] {
            let evidence = try await run(
                EndpointDocumentTool(base: APILintTool()), in: folder, target: server.url(path))
            // What is not described is another tool's.
            let planted = Planted.marked(in: APIDocuments.faulty, path: server.url(document))
                .filter { !$0.rule.hasPrefix("api.documentation.") }
            #expect(DetectionScore(planted: planted, found: evidence.planted).isPerfect)
        }
        // A receiver is no API.
        let arguments: JSONValue = ["target": .string(server.url()), "platform": "github"]
        #expect(try await run(EndpointDocumentTool(base: APILintTool()), arguments, in: folder).coverage.seen == 0)
    }
}

struct SignedExample: Sendable, CustomTestStringConvertible {
    var body: String
    var parameters: [String: JSONValue]

    init(_ platform: String, _ secret: String, _ body: String, _ headers: String, at time: String = "0") {
        self.body = body
        parameters = [
            "platform": .string(platform), "secret": .string(secret), "body": .string(body),
            "headers": .string(headers), "received_at": .string(time),
        ]
    }

    var testDescription: String { parameters["platform"]?.stringValue ?? "" }
}
