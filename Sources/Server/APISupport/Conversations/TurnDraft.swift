package import APICore
import ClusterState
package import JSON

/// The fields of a message that are not those of its task, while they are read.
struct TurnDraft: RequestDraft {
    var request = TurnRequest()
    private(set) var problems: [FieldProblem] = []

    static let shape = RequestShape<TurnDraft>([
        // `TaskSubmission` keeps the bytes of the value and the context as the sender wrote them.
        .custom("value", Schemas.anything) { _, _ in },
        .custom("context", Schemas.anything) { _, _ in },
        .choice("if_busy", ["queue": IfBusyCode.queue, "reject": .reject, "interrupt": .interrupt, "steer": .steer]) {
            $0.request.ifBusyCode = $1
        }
        .documented(as: Schemas.word(["interrupt", "queue", "reject", "steer"])),
        .boolean("public") { $0.request.isPublic = $1 }.described("Conversation tokens may read the turn."),
    ])

    mutating func refuse(_ field: String, _ message: String) { problems.append(FieldProblem(field, message)) }
}

extension Schemas {
    package static var newTurn: JSONValue {
        let ofTask = TaskDraft.documentedShape.properties.filter { TaskSubmission.turnFields.contains($0.key) }
        return object(TurnDraft.shape.properties.merging(ofTask) { $1 }, required: ["value"], isClosed: true)
    }
}
