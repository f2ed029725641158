@testable import APICore
import JSON
import Testing

@Suite("a shape gives the schema, the parser and the writer of a body")
struct ShapeTests {
    struct Order: RequestDraft {
        var note: String?
        var count = 0
        var isUrgent = false
        var problems: [FieldProblem] = []

        mutating func refuse(_ field: String, _ message: String) { problems.append(FieldProblem(field, message)) }
    }

    private static let request = RequestShape<Order>([
        .text("note", bytes: 1...3) { $0.note = $1 }.orNull(),
        .integer("count", 1...9) { $0.count = $1 }.described("How many."),
        .choice("speed", ["slow": false, "normal": false, "fast": true]) { $0.isUrgent = $1 },
    ])

    private static let response = ResponseShape<Order>([
        .nullableString("note") { $0.note },
        .boolean("urgent") { $0.isUrgent }.only { $0.isUrgent },
        .integer("count") { $0.count },
    ])

    private func read(_ body: String) throws -> Order {
        var order = Order()
        Self.request.read(try JSONNode.body(Array(body.utf8), APILimits()).members, into: &order)
        return order
    }

    @Test(
        "valid fields are stored, and written in the order of the declaration",
        arguments: [
            (#"{"count":9,"speed":"fast","note":"abc"}"#, #"{"note":"abc","urgent":true,"count":9}"#),
            (#"{"note":null,"count":1}"#, #"{"note":null,"count":1}"#),
        ])
    func valid(body: String, written: String) throws {
        let order = try read(body)
        #expect(order.problems.isEmpty)
        #expect(String(decoding: JSONWriter.document { Self.response.write(order, to: &$0) }, as: UTF8.self) == written)
    }

    @Test("every invalid field is listed, and none is stored")
    func invalid() throws {
        let order = try read(#"{"note":"abcd","count":10,"speed":1,"colour":"red"}"#)
        #expect(order.note == nil && order.count == 0)
        #expect(
            order.problems == [
                FieldProblem("note", "must be 1 to 3 bytes long"),
                FieldProblem("count", "must be a whole number from 1 to 9"),
                FieldProblem("speed", "must be slow, normal or fast"),
                FieldProblem("colour", "unknown field; valid fields: note, count, speed"),
            ])
    }

    @Test("the schemas have the bounds of the parser, and require what is always written")
    func schemas() {
        let count = Self.request.properties["count"]
        #expect(count?["minimum"] == 1 && count?["maximum"] == 9 && count?["description"] == "How many.")
        #expect(Self.response.schema["required"] == ["count", "note"])
    }
}
