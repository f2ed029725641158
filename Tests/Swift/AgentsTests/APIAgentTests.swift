import JSON
import PlantedFaults
import TestSupport
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import WebAgents

@Suite("API design")
struct APIAgentTests {
    private func review(
        _ folder: TemporaryFolder, _ target: String? = "api.yaml", _ parameters: [String: JSONValue] = [:],
        limits: Limits = Limits()
    ) async throws -> AgentResult {
        let context = AgentContext(
            workspace: try Workspace(roots: [folder.path]), threads: testThreads, client: testClient, limits: limits)
        return try await Agent(.api(limits: limits)).run(
            AgentInput(target: target, parameters: parameters), in: context)
    }

    @Test("every planted fault is found where it stands, and nothing else is called one")
    func planted() async throws {
        let folder = try TemporaryFolder()
        try folder.write("api.yaml", APIDocuments.faulty)
        let result = try await review(folder)
        let planted = Planted.marked(in: APIDocuments.faulty, path: "api.yaml")
        #expect(planted.count > 30)
        let score = DetectionScore(planted: planted, found: Set(result.findings.map(Planted.init)))
        print("api_agent: \(score)")
        #expect(score.isPerfect, "\(score)")
        #expect(result.findings.allSatisfy { !$0.evidence.isEmpty })
        #expect(result.summary.contains("6 operations and 3 named schemas of OpenAPI 3.0.3"))
    }

    @Test("a careful document has no finding")
    func careful() async throws {
        let folder = try TemporaryFolder()
        try folder.write("api.yaml", APIDocuments.parcels)
        let result = try await review(folder)
        #expect(result.findings.map { "\(Planted($0)) \($0.evidence)" } == [])
        #expect(result.success && result.output.contains("Operations with a summary or description"))
        #expect(result.tools.allSatisfy { $0.ok })
        let given = try await review(folder, nil, ["document": .string(APIDocuments.parcels)])
        #expect(given.findings.isEmpty && given.success)
    }

    @Test("references into other files are followed, and findings name the file")
    func files() async throws {
        let folder = try TemporaryFolder()
        let root = """
            openapi: 3.1.0
            info: {title: Shop, version: "1"}
            security: []
            paths:
              /carts: {$ref: paths/carts.yaml}
            """
        try folder.write("api/openapi.yaml", root)
        let carts = """
            post:
              operationId: createCart
              summary: Create a cart
              requestBody: {content: {application/json: {schema: {$ref: "../schemas.yaml#/Cart"}}}}
              responses:
                "201": {description: The cart., content: {application/json: {schema: {$ref: "../schemas.yaml#/Cart"}}}}
                default: {$ref: "../missing.yaml#/Problem"}
            """
        try folder.write("api/paths/carts.yaml", carts)
        try folder.write(
            "api/schemas.yaml",
            "Cart:\n  type: object\n  properties:\n    note: {type: string}\n    size: {type: integer, example: big}\n")
        let found = Set(try await review(folder, "api/openapi.yaml").findings.map(Planted.init))
        #expect(
            found == [
                Planted("api.reference.unresolved", "api/paths/carts.yaml", 7),
                Planted("api.limit.string", "api/schemas.yaml", 4),
                Planted("api.example.unfit", "api/schemas.yaml", 5),
            ])
        var limits = Limits()
        limits.web.apiDocumentFiles = 4
        #expect(try await run(APILintTool(), in: folder, target: "api/openapi.yaml", limits: limits).notes == [])
        limits.web.apiDocumentFiles = 2
        let cut = try await run(APILintTool(), in: folder, target: "api/openapi.yaml", limits: limits)
        #expect(cut.notes == ["2 files beyond the limit were not read."] && cut.findings == [])
    }

    @Test(
        "what is not an OpenAPI 3 document is refused with the reason",
        arguments: [
            ("swagger: '1.2'", "Swagger 2.0"), ("a: 1", "is not an OpenAPI 3"), ("openapi: [", "is no YAML or JSON"),
            ("", "is empty"),
        ])
    func refused(text: String, reason: String) async throws {
        let folder = try TemporaryFolder()
        try folder.write("api.yaml", text)
        let error = await #expect(throws: AgentError.self) {
            try await run(APILintTool(), in: folder, target: "api.yaml")
        }
        #expect(error?.description.contains(reason) == true)
    }

    @Test("broken documents end in findings or an error, never in a crash", .timeLimit(.minutes(2)))
    func malformed() async throws {
        let folder = try TemporaryFolder()
        var generator = SeededGenerator(seed: 11)
        let lines = APIDocuments.parcels.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
        for _ in 0..<60 {
            var broken = lines
            for _ in 0..<3 {
                let place = Int.random(in: 1..<broken.count, using: &generator)
                let indent = broken[place].prefix { $0 == " " }
                switch Int.random(in: 0..<4, using: &generator) {
                case 0: broken.remove(at: place)
                case 1: broken[place] = indent + "- 1"
                case 2:
                    broken[place] = indent + (broken[place].split(separator: ":").first.map { $0 + ": -1e999" } ?? "")
                default: broken[place] = indent + "schema: {$ref: \"#/components/schemas/Parcel\"}"
                }
            }
            try folder.write("api.yaml", broken.joined(separator: "\n"))
            try folder.write("old.yaml", APIDocuments.parcels)
            _ = try? await run(APILintTool(), in: folder, target: "api.yaml")
            _ = try? await run(ChangesTool(), ["target": "old.yaml", "baseline": "api.yaml"], in: folder)
        }
    }

    @Test("findings in a document on one line say where in the document they stand")
    func oneLine() async throws {
        let folder = try TemporaryFolder()
        try folder.write(
            "api.json",
            ##"{"openapi":"3.1.0","info":{"title":"A","version":"1"},"security":[],"paths":{"/a":{"get":{"##
                + ##""operationId":"a","summary":"A","responses":{"200":{"$ref":"#/components/responses/none"},"##
                + ##""default":{"description":"A fault."}}}}}}"##)
        let evidence = try await run(APILintTool(), in: folder, target: "api.json")
        let finding = try #require(evidence.findings.first { $0.rule == "api.reference.unresolved" })
        #expect("\(finding.location)" == "api.json#/paths/~1a/get/responses/200/$ref")
        #expect(finding.location.line == 1)
    }

    @Test("JSON is read as JSON has it, with characters that are escaped in two halves")
    func escapes() throws {
        let document = try APIDocument(
            text: #"{"openapi": "3.1.0", "info": {"title": "\\ud83d \ud83d\udc49\u00e9\/\ud83d", "a": "\"\\"}}"#
                .replacing(#"\/\ud83d"#, with: "/"))
        #expect(document.root["info"]?["title"]?.text == #"\ud83d 👉é/"#)
        #expect(document.root["info"]?["a"]?.text == #""\"#)
    }

    @Test("a document above its size is not read")
    func size() async throws {
        let folder = try TemporaryFolder()
        try folder.write("api.yaml", APIDocuments.parcels)
        var limits = Limits()
        limits.web.apiDocumentBytes = APIDocuments.parcels.utf8.count
        #expect(try await run(APILintTool(), in: folder, target: "api.yaml", limits: limits).coverage.share == 1)
        limits.web.apiDocumentBytes -= 1
        await #expect(throws: AgentError.self) {
            try await run(APILintTool(), in: folder, target: "api.yaml", limits: limits)
        }
    }

    // MARK: Design

    private static let resources = """
        customers:
          name: string, as it stands on letters
          email: email
          newsletter: boolean
        orderItems:
          order: orders
          quantity: integer
          price: number
          note: text?
        orders:
          number: string
          status: [open, paid, "no"]
          customer: customer
          tags: string[]?
          paidOn: date?
        """

    @Test("a document for a list of resources is complete and passes the lint without a finding")
    func design() async throws {
        let folder = try TemporaryFolder()
        let result = try await review(folder, nil, ["resources": .string(Self.resources)])
        #expect(result.findings.map(\.evidence) == [] && result.success)
        #expect(result.summary.contains("openapi.yaml with 15 operations on 3 resources"))
        let artifact = try #require(result.artifacts.first)
        try folder.write("api.yaml", artifact.content)
        let again = try await review(folder)
        #expect(
            again.findings.map(\.evidence) == []
                && again.output.contains("| Operations with a summary or description | 15 | 15 | 100.0 %"))
        let document = try APIDocument(text: artifact.content)
        #expect(document.root["info"]?["title"]?.text == "Customers, order items and orders")
        let item = try #require(document.root[path: "components", "schemas", "OrderItem"])
        #expect(
            item["properties"]?.members.map(\.name) == [
                "id", "created_at", "updated_at", "order_id", "quantity", "price", "note",
            ])
        #expect(item["required"]?.elements.compactMap(\.text).contains("note") == false)
        #expect(document.root["paths"]?.members.map(\.name).contains("/order-items/{order_item_id}") == true)
    }

    @Test(
        "a list of resources that cannot be read is refused with the field",
        arguments: [
            "orders", "orders: {}", "orders: {total: money}", "orders: {a: string}\norder: {a: string}",
            "'7': {a: string}",
            "orders: {'a b!': string}", "orders: [",
        ])
    func unreadableResources(text: String) async throws {
        let folder = try TemporaryFolder()
        let error = await #expect(throws: AgentError.self) {
            try await run(DesignTool(), ["resources": .string(text)], in: folder)
        }
        guard case .invalidInput(let fields) = error else { throw TestFailure("\(String(describing: error))") }
        #expect(fields.map(\.field) == ["parameters.resources"])
    }

    @Test("a document that would not fit into the result is refused")
    func largeDesign() async throws {
        let folder = try TemporaryFolder()
        var limits = Limits()
        let arguments: JSONValue = ["resources": .string(Self.resources)]
        let artifact = try #require(try await run(DesignTool(), arguments, in: folder).artifacts.first)
        limits.artifactBytes = try AgentJSON.encode(artifact).count
        #expect(try await run(DesignTool(), arguments, in: folder, limits: limits).artifacts == [artifact])
        limits.artifactBytes -= 1
        await #expect(throws: AgentError.self) { try await run(DesignTool(), arguments, in: folder, limits: limits) }
    }
}

extension APIDocument {
    init(text: String) throws {
        var assembly = APIDocumentAssembly(origin: .text(text, name: "test"), limits: Limits())
        try assembly.add(Array(text.utf8), as: "")
        self = try assembly.document(Interrupt())
    }
}
