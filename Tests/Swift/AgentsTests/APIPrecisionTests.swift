import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import WebAgents

@Suite("Faults and choices in API documents")
struct APIPrecisionTests {
    private static let responses: String = "responses: {204: {description: Done}, default: {description: Failed}}"

    private func findings(_ rule: String, paths: [String], version: String = "1.0") throws -> [String] {
        let text: String =
            "openapi: 3.0.3\ninfo: {title: Shop, version: '\(version)'}\npaths:\n" + paths.map { "  \($0)\n" }.joined()
        return try APILint(APIDocument(text: text), limits: Limits(), interrupt: Interrupt()).findings
            .filter { $0.rule.hasPrefix(rule) }.map(\.evidence)
    }

    private func post(_ schema: String, example: String = "{}") -> String {
        "/a: {post: {requestBody: {content: {application/json: {example: \(example), schema: \(schema)}}}, "
            + "\(Self.responses)}}"
    }

    @Test("a missing limit is a finding only as an exception", arguments: [("", 0), (", maxItems: 5", 1)])
    func limits(limit: String, count: Int) throws {
        let schema: String = "{properties: {a: {type: array, items: {}}, b: {type: array, items: {}\(limit)}}}"
        #expect(try findings("api.limit", paths: [post(schema)]).count == count)
    }

    @Test("an omission in many operations is one finding")
    func grouped() throws {
        let paths: [String] = (1...6).map { "/p\($0): {get: {\(Self.responses)}}" }
        #expect(try findings("api.operation-id", paths: paths) == ["GET /p1"])
    }

    @Test("the names of a released API stay", arguments: [("0.3", 1), ("v2", 0)])
    func names(version: String, count: Int) throws {
        let schema: String = "{properties: {a_a: {}, b_b: {}, c_c: {}, d_d: {}, oddOne: {}}}"
        #expect(try findings("api.naming", paths: [post(schema)], version: version).count == count)
    }

    @Test(
        "security is missing only where credentials are expected",
        arguments: [("/orders", 401, 1), ("/orders", 404, 0), ("/login", 401, 0)])
    func security(path: String, status: Int, count: Int) throws {
        let paths: [String] = ["\(path): {post: {responses: {\(status): {description: Refused}}}}"]
        #expect(try findings("api.security", paths: paths).count == count)
    }

    @Test("an example may fit several alternatives, but must fit one", arguments: [("{}", 0), ("3", 1)])
    func alternatives(example: String, count: Int) throws {
        let path: String = post("{oneOf: [{type: object}, {type: object}]}", example: example)
        #expect(try findings("api.example", paths: [path]).count == count)
    }

    @Test("a required property may come from a schema that extends this one", arguments: [("items", 0), ("other", 1)])
    func extended(name: String, count: Int) throws {
        let components: String = """
            /a: {}
            components:
              schemas:
                Page: {required: [items], properties: {next: {}}}
                Books: {allOf: [{$ref: '#/components/schemas/Page'}, {properties: {\(name): {}}}]}
            """
        #expect(try findings("api.schema.required", paths: [components]).count == count)
    }

    @Test("a gateway's pattern is not part of a parameter's name", arguments: ["name+", "+name", "name=shelves/*"])
    func patterns(name: String) throws {
        let parameter: String = "{name: name, in: path, required: true, schema: {type: string}}"
        let path: String = "'/a/{\(name)}': {get: {parameters: [\(parameter)], \(Self.responses)}}"
        #expect(try findings("api.path", paths: [path]) == [])
    }
}
