import JSON
import PlantedFaults
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import WebAgents

@Suite("API changes")
struct APIChangesTests {
    /// One edit of the parcel service's document, and what it must be called.
    struct Edit: Sendable, CustomTestStringConvertible {
        var old: String
        var new: String
        var rules: Set<String>

        init(_ old: String, _ new: String, _ rules: Set<String>) {
            (self.old, self.new, self.rules) = (old, new, rules)
        }

        var testDescription: String { "\(old) → \(new)" }
    }

    static let edits = [
        Edit("    delete:", "    x-delete:", ["api.breaking.operation-removed"]),
        Edit("  /token:", "  /tokens:", ["api.breaking.operation-removed", "api.compatible.operation-added"]),
        Edit("parcel_id", "id", []),
        Edit("operationId: getLabel", "operationId: printLabel", ["api.compatible.operation-id"]),
        Edit("operationId: getLabel", "operationId: getLabel\n      deprecated: true", ["api.compatible.deprecated"]),
        Edit("maximum: 200", "maximum: 100", ["api.breaking.request-narrowed"]),
        Edit("maximum: 200", "maximum: 500", ["api.compatible.request-widened"]),
        Edit("name: page_token", "name: page_token\n          required: true", ["api.breaking.input-required"]),
        Edit("name: page_token", "name: cursor", ["api.breaking.parameter-removed", "api.compatible.input-added"]),
        // Sent as a filter and received in answers.
        Edit(
            "delivered, \"no\"]", "delivered]", ["api.breaking.request-narrowed", "api.compatible.response-narrowed"]),
        Edit(
            "delivered, \"no\"]", "delivered, \"no\", lost]",
            ["api.breaking.response-changed", "api.compatible.request-widened"]),
        Edit("required: [at, place]", "required: [at]", ["api.breaking.property-optional"]),
        Edit(
            "place: {type: string}", "site: {type: string}",
            ["api.breaking.property-removed", "api.compatible.response-added"]),
        Edit("number: {type: string, ", "number: {type: integer, ", ["api.breaking.response-changed"]),
        Edit(
            "required: [weight_grams, recipient]", "required: [weight_grams, recipient, callback_url]",
            ["api.breaking.input-required"]),
        Edit("maxLength: 80}", "maxLength: 40}", ["api.breaking.request-narrowed"]),
        Edit("  - key: []", "", ["api.breaking.security-tightened"]),
        Edit("  - key: []", "  - key: []\n  - other: []", []),
        Edit("security: []\n      requestBody", "requestBody", ["api.breaking.security-tightened"]),
        Edit("application/pdf: {", "application/postscript: {", ["api.breaking.media-type-removed"]),
        Edit("\"409\":", "\"410\":", ["api.compatible.error-removed"]),
        Edit("\"201\":", "\"202\":", ["api.breaking.response-removed", "api.compatible.response-added"]),
        Edit("summary: Cancel a parcel", "summary: Call a parcel off", []),
    ]

    @Test("each change is called what it is for clients", arguments: edits)
    func each(edit: Edit) async throws {
        let folder = try TemporaryFolder()
        try folder.write("old.yaml", APIDocuments.parcels)
        let new = APIDocuments.parcels.replacing(edit.old, with: edit.new)
        #expect(new != APIDocuments.parcels)
        try folder.write("new.yaml", new)
        let evidence = try await run(ChangesTool(), ["target": "new.yaml", "baseline": "old.yaml"], in: folder)
        #expect(Set(evidence.findings.map(\.rule)) == edit.rules, "\(evidence.findings.map(\.evidence))")
    }

    @Test("a change of a shared schema is told once, at the line where it stands")
    func place() async throws {
        let folder = try TemporaryFolder()
        try folder.write("old.yaml", APIDocuments.parcels)
        let new = APIDocuments.parcels.replacing("number: {type: string, ", with: "number: {type: integer, ")
        try folder.write("new.yaml", new)
        let evidence = try await run(ChangesTool(), ["target": "new.yaml", "baseline": "old.yaml"], in: folder)
        let line = new.split(separator: "\n", omittingEmptySubsequences: false).firstIndex {
            $0.contains("number: {type: integer")
        }
        #expect(evidence.findings.map(\.location) == [Location(path: "new.yaml", line: (line ?? 0) + 1)])
        #expect(evidence.findings.map(\.evidence) == ["Parcel.number in answers: integer, was string"])
        #expect(evidence.headline == "1 breaking change and 0 compatible ones since old.yaml")
    }

    @Test("schemas that contain themselves are compared to the end")
    func recursion() async throws {
        func document(_ type: String) -> String {
            """
            openapi: 3.0.0
            info: {title: Trees, version: 1.0.0}
            paths:
              /trees:
                get:
                  responses:
                    "200":
                      description: A tree.
                      content: {application/json: {schema: {$ref: "#/components/schemas/Tree"}}}
            components:
              schemas:
                Tree:
                  type: object
                  properties:
                    name: {type: \(type)}
                    left: {allOf: [{$ref: "#/components/schemas/Tree"}], nullable: true}
                    right: {allOf: [{$ref: "#/components/schemas/Tree"}], nullable: true}
                    others: {type: array, items: {$ref: "#/components/schemas/Tree"}}
            """
        }
        let folder = try TemporaryFolder()
        try folder.write("old.yaml", document("string"))
        try folder.write("new.yaml", document("integer"))
        let evidence = try await run(ChangesTool(), ["target": "new.yaml", "baseline": "old.yaml"], in: folder)
        #expect(Set(evidence.findings.map(\.evidence)) == ["Tree.name in answers: integer, was string"])
        var limits = Limits()
        limits.web.schemaSteps = 2
        let cut = try await run(
            ChangesTool(), ["target": "new.yaml", "baseline": "old.yaml"], in: folder, limits: limits)
        #expect(cut.notes == ["The documents are too large to compare completely."])
    }
}
