import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import WebAgents

@Suite("Swagger and split API documents")
struct APIDocumentFormsTests {
    private static let swagger: String = """
        swagger: "2.0"
        info: {title: Shop, version: "1"}
        host: shop.example.org
        basePath: /v1
        schemes: [https]
        produces: [application/json]
        security: [{key: []}]
        securityDefinitions:
          key: {type: apiKey, in: header, name: X-Key}
        parameters:
          Order: {in: body, name: order, required: true, schema: {$ref: "#/definitions/Order"}}
        responses:
          Failed: {description: Failed, schema: {type: string}}
        paths:
          /orders/{id}:
            parameters:
            - {in: path, name: id, required: true, type: integer}
            put:
              operationId: putOrder
              parameters:
              - $ref: "#/parameters/Order"
              - {in: query, name: tags, type: array, items: {type: string}, collectionFormat: csv}
              responses:
                200: {description: Done, schema: {$ref: "#/definitions/Order"}}
                default: {$ref: "#/responses/Failed"}
            post:
              operationId: attach
              consumes: [multipart/form-data]
              parameters:
              - {in: formData, name: scan, type: file, required: true}
              responses:
                204: {description: Done}
                default: {$ref: "#/responses/Failed"}
        definitions:
          Order:
            type: object
            properties:
              total: {type: number, x-nullable: true, example: null}

        """

    private func lint(_ files: [String: String], target: String = "api.yaml") async throws -> Evidence {
        let folder: TemporaryFolder = try TemporaryFolder()
        for (path, text) in files { try folder.write(path, text) }
        return try await run(APILintTool(), in: folder, target: target)
    }

    @Test("a correct Swagger document has no findings, and its operations have bodies and responses")
    func correctSwagger() async throws {
        #expect(try await lint(["api.yaml": Self.swagger]).findings.map(\.evidence) == [])
        let document: APIDocument = try APIDocument(text: Self.swagger)
        #expect(document.root["servers"]?.elements.first?["url"]?.text == "https://shop.example.org/v1")
        #expect(document.operations.map { $0.parameters.map(\.name) } == [["id", "tags"], ["id"]])
        #expect(
            document.operations.map { $0.requestBody?["content"]?.members.first?.name } == [
                "application/json", "multipart/form-data",
            ])
        #expect(document.operations[0].responses.allSatisfy { $0.node.jsonSchema != nil })
    }

    @Test(
        "faults in a Swagger document are found at their lines",
        arguments: [
            ("[https]", "[http]", "api.security.plain-transport", 5),
            ("type: integer", "type: int", "api.schema.type", 17),
            ("type: integer", "type: integer, default: a", "api.default.unfit", 17),
            ("definitions:\n", "definitions:\n  Old: {type: object}\n", "api.component.unused", 35),
            ("x-nullable: true, example: null", "$ref: '#/definitions/Gone'", "api.reference.unresolved", 38),
        ])
    func faultySwagger(old: String, new: String, rule: String, line: Int) async throws {
        let findings: [Finding] = try await lint(["api.yaml": Self.swagger.replacing(old, with: new)]).findings
        #expect(findings.map(\.rule) == [rule] && findings.first?.location.line == line)
    }

    private static let split: [String: String] = [
        "api.yaml": """
        openapi: 3.0.3
        info: {$ref: info.yaml}
        security: []
        paths: {$ref: paths/index.yaml}
        components:
          schemas: {$ref: schemas/index.yaml}

        """,
        "info.yaml": "title: Shop\nversion: '1'\n",
        "paths/index.yaml": "/orders/{id}:\n  get:\n    $ref: get.yaml\n",
        "paths/get.yaml": """
        operationId: getOrder
        parameters:
        - $ref: ../shared.yaml#/default
        responses:
          200:
            description: Done
            content: {application/json: {schema: {$ref: ../schemas/order.yaml}}}
          404: {description: Gone}

        """,
        "shared.yaml":
            "default: {in: path, name: id, required: true, schema: {$ref: '#/value'}}\nvalue: {type: integer}\n",
        "schemas/index.yaml": "Order:\n  $ref: order.yaml\n",
        "schemas/order.yaml": "type: object\nproperties:\n  next: {$ref: order.yaml}\n",
    ]

    @Test("references in place of operations and whole maps are followed", arguments: ["api.yaml", "."])
    func splitDocument(target: String) async throws {
        let evidence: Evidence = try await lint(Self.split, target: target)
        #expect(evidence.findings.map(\.evidence) == [] && evidence.metric("operations") == 1)
        #expect(evidence.input?.filesRead == 7 && evidence.uncheckedParts.isEmpty)
    }

    @Test(
        "a fault in a part is reported once, in its file",
        arguments: [
            ("shared.yaml", "type: integer", "type: int", "api.schema.type"),
            ("paths/index.yaml", "get.yaml", "gone.yaml", "api.reference.unresolved"),
            ("paths/get.yaml", "shared.yaml", "gone.yaml", "api.reference.unresolved"),
        ])
    func faultyPart(path: String, old: String, new: String, rule: String) async throws {
        var files: [String: String] = Self.split
        files[path] = files[path]?.replacing(old, with: new)
        let findings: [Finding] = try await lint(files).findings
        #expect(findings.map(\.rule) == [rule] && findings.first?.location.path == path)
    }

    @Test("a part that cannot be parsed is named as unchecked, and causes no findings")
    func unreadPart() async throws {
        let evidence: Evidence = try await lint(Self.split.merging(["shared.yaml": "a: ["]) { $1 })
        #expect(evidence.findings.isEmpty && evidence.uncheckedParts == ["1 referenced file"])
    }

    @Test("an operation that refers to itself ends the walk")
    func cycle() async throws {
        let evidence: Evidence = try await lint(Self.split.merging(["paths/get.yaml": "$ref: get.yaml\n"]) { $1 })
        #expect(evidence.metric("operations") == 0)
    }

    @Test("only a list that clients add to needs pagination", arguments: [("post", 1), ("put", 0)])
    func pagination(method: String, count: Int) async throws {
        let text: String = """
            swagger: "2.0"
            paths:
              /colours:
                get: {responses: {200: {description: All, schema: {type: array, items: {type: string}}}}}
                \(method): {responses: {204: {description: Done}}}

            """
        #expect(try await lint(["api.yaml": text]).findings.count { $0.rule == "api.limit.pagination" } == count)
    }

    @Test("a pattern may repeat any number of times")
    func largeCount() async throws {
        let text: String = Self.swagger.replacing("x-nullable: true, example: null", with: "pattern: '^a{0,262144}$'")
        #expect(try await lint(["api.yaml": text]).findings.isEmpty)
    }
}
