import JSON
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import WebAgents

@Suite("JSON against schemas")
struct SchemaCheckerTests {
    private func problems(
        _ value: String, _ schema: String, version: String = "3.1.0", direction: SchemaChecker.Direction = .either,
        limits: Limits = Limits()
    ) throws -> [String] {
        let document = try APIDocument(
            text: """
                {"openapi": "\(version)", "info": {"title": "t", "version": "1"}, "paths": {},
                "components": {"schemas": {
                "Tree": {"type": "object", "required": ["name"], "additionalProperties": false, "properties": {
                    "name": {"type": "string"},
                    "children": {"type": "array", "items": {"$ref": "#/components/schemas/Tree"}}}},
                "Loop": {"$ref": "#/components/schemas/Loop"},
                "Tested": \(schema)}}}
                """)
        let schema = try #require(document.root[path: "components", "schemas", "Tested"])
        var checker = SchemaChecker(document, direction: direction, limits: limits)
        return checker.problems(of: try AgentJSON.decode(JSONValue.self, from: value.utf8), against: schema).map(
            \.description)
    }

    @Test(
        "what fits is accepted, and what does not is named with its place",
        arguments: [
            ("1.0", #"{"type": "integer"}"#, ""),
            ("1.5", #"{"type": "integer"}"#, "is a number, not integer"),
            ("null", #"{"type": ["string", "null"]}"#, ""),
            ("\"é\"", #"{"maxLength": 1}"#, ""),
            ("\"ab\"", #"{"maxLength": 1}"#, "is longer than 1"),
            ("\"a1\"", #"{"pattern": "^\\p{L}\\d$"}"#, ""),
            ("\"a1\\n\"", #"{"pattern": "^\\p{L}\\d$"}"#, #"does not match ^\p{L}\d$"#),
            ("\"2028-02-29\"", #"{"format": "date"}"#, ""),
            ("\"2027-02-29\"", #"{"format": "date"}"#, "is no date"),
            ("\"2027-02-28T10:00:00\"", #"{"format": "date-time"}"#, "is no date-time"),
            ("\"2027-02-28T10:00:00.5+01:00\"", #"{"format": "date-time"}"#, ""),
            ("\"::1\"", #"{"format": "ipv6"}"#, ""),
            ("0.3", #"{"multipleOf": 0.1}"#, ""),
            ("0.35", #"{"multipleOf": 0.1}"#, "is no multiple of 0.1"),
            ("5", #"{"exclusiveMaximum": 5}"#, "is not below 5"),
            ("5000000000", #"{"type": "integer", "format": "int32"}"#, "does not fit 32 bits"),
            ("[1, 1.0]", #"{"uniqueItems": true}"#, "has equal elements"),
            ("[1, \"a\"]", #"{"prefixItems": [{"type": "integer"}], "items": {"type": "string"}}"#, ""),
            (
                "[1, 2]", #"{"prefixItems": [{"type": "integer"}], "items": {"type": "string"}}"#,
                "/1 is an integer, not string"
            ),
            ("{\"name\": \"a\", \"children\": [{\"name\": \"b\"}]}", ##"{"$ref": "#/components/schemas/Tree"}"##, ""),
            (
                "{\"name\": \"a\", \"children\": [{\"nam\": \"b\"}]}", ##"{"$ref": "#/components/schemas/Tree"}"##,
                "/children/0 has no 'name'; /children/0 has 'nam', which is not allowed"
            ),
            (
                "{\"a\": 1, \"b\": 2}", #"{"allOf": [{"properties": {"a": {}}}], "unevaluatedProperties": false}"#,
                "has 'b', which is not allowed"
            ),
            ("{\"a/b\": 1}", #"{"patternProperties": {"^a": {"type": "string"}}}"#, "/a~1b is an integer, not string"),
            ("{\"card\": 1}", #"{"dependentRequired": {"card": ["address"]}}"#, "has 'card' without 'address'"),
            (
                "7", #"{"oneOf": [{"type": "integer"}, {"type": "number"}]}"#,
                "fits 2 of 2 forms, which must exclude each other"
            ),
            (
                "true", #"{"anyOf": [{"type": "integer"}, {"type": "string"}]}"#,
                "fits none of 2 forms; nearest: is a boolean, not integer"
            ),
            ("1", #"{"not": {"const": 1}}"#, "has a form that is ruled out"),
            ("{\"a\": 1}", #"{"if": {"required": ["a"]}, "then": {"required": ["b"]}, "else": false}"#, "has no 'b'"),
            ("1", ##"{"$ref": "#/components/schemas/Loop"}"##, ""),
            ("1", ##"{"$ref": "#/components/schemas/Nobody"}"##, ""),
        ])
    func judged(value: String, schema: String, expected: String) throws {
        #expect(try problems(value, schema).joined(separator: "; ") == expected)
    }

    @Test("version 3.0 has its own words for null and for open ends")
    func version30() throws {
        #expect(try problems("null", #"{"type": "string", "nullable": true}"#, version: "3.0.3") == [])
        #expect(try problems("null", #"{"type": "string", "nullable": true}"#) == ["is null, not string"])
        #expect(try problems("1", #"{"minimum": 1, "exclusiveMinimum": true}"#, version: "3.0.3") == ["is not above 1"])
        #expect(
            try problems("1", ##"{"$ref": "#/components/schemas/Tree", "type": "integer"}"##, version: "3.0.3") != [])
    }

    @Test("what only the server sets is not expected from a client, and the other way round")
    func directions() throws {
        let schema =
            #"{"required": ["id", "key"], "properties": {"id": {"readOnly": true}, "key": {"writeOnly": true}}}"#
        #expect(try problems("{}", schema, direction: .request) == ["has no 'key'"])
        #expect(try problems("{}", schema, direction: .response) == ["has no 'id'"])
        #expect(try problems("{}", schema) == [])
    }

    @Test("a pattern that would take for ever is given up, and so is a value beyond the limit", .timeLimit(.minutes(1)))
    func bounds() throws {
        func problems(letters count: Int, _ limits: Limits = Limits()) throws -> [String] {
            try self.problems(
                "\"\(String(repeating: "a", count: count))!\"", #"{"pattern": "^(a+)+$"}"#, limits: limits)
        }
        #expect(try problems(letters: 60) == [])
        #expect(try problems(letters: 8) == ["does not match ^(a+)+$"])
        var limits = Limits()
        limits.web.patternSteps = 10
        #expect(try problems(letters: 8, limits) == [])
        let numbers = "[\((0..<100).map { _ in "1" }.joined(separator: ","))]"
        // Each schema counts one and one for its member: the array's own, and that of the elements a hundred times.
        limits.web.schemaSteps = 202
        #expect(try self.problems(numbers, #"{"items": {"type": "string"}}"#, limits: limits).count == 100)
        limits.web.schemaSteps = 201
        #expect(try self.problems(numbers, #"{"items": {"type": "string"}}"#, limits: limits) == [])
    }
}
