import APICore
import ClusterState
import FoundationEssentials
import JSON
import Storage
import SwiftProtobuf

/// The field `settle` of a resume.
extension Settlement {
    static let outcomes = SettlementCode.allCases.compactMap(\.name)

    static let schema: JSONValue = Schemas.object(
        [
            "checkpoint": Schemas.text(1...Limits.version1.checkpointNameBytes), "outcome": Schemas.word(outcomes),
            "value": ["description": "With happened: what the function would have returned. The default is null."],
        ], required: ["checkpoint", "outcome"], isClosed: true)

    static let unknownCheckpoint = Problem.invalid(
        "settle.checkpoint", "must be a checkpoint whose outcome is unknown, as in the task's error_details.subject")

    /// Nil if the body has no such field.
    /// - Parameter text: the bytes of the body.
    init?(in body: JSONNode, text: [UInt8]) throws(Problem) {
        guard let settle = body["settle"] else { return nil }
        guard body["from"] == nil, body["drop_messages"] == nil else {
            throw .invalid("settle", "cannot be combined with from or drop_messages")
        }
        self.init()
        let limits = Limits.version1
        var fields = try settle.fields(["checkpoint", "outcome", "value"], at: "settle")
        checkpoint = fields.requiredText("checkpoint", 1...limits.checkpointNameBytes)
        let outcome = settle["outcome"]?.stringValue
        if outcome == SettlementCode.happened.name {
            value = settle["value"].map { Data(text[$0.range]) } ?? Data("null".utf8)
        } else if outcome != SettlementCode.runAgain.name {
            fields.refuse("outcome", "must be happened or run_again")
        } else if settle["value"] != nil {
            fields.refuse("value", "is only for the outcome happened")
        }
        if value.count > limits.noteValueBytes {
            fields.refuse("value", "has \(value.count) bytes; the limit is \(limits.noteValueBytes)")
        }
        try fields.check(within: "settle")
    }
}

extension StoredTask {
    private var unknownOutcomes: [(step: UInt32, checkpoint: String)] {
        guard status == .failed else { return [] }
        return
            currentExecutions
            .filter { $0.status == .failed && $0.failure?.reason == FailureReason.outcomeUnknown.name }
            .map { (step: $0.step, checkpoint: $0.failure?.subject ?? "") }
    }

    /// Nil unless exactly one step has failed for the unknown outcome of this checkpoint.
    func onlyStep(withUnknown checkpoint: String) -> UInt32? {
        let steps = unknownOutcomes.filter { $0.checkpoint == checkpoint }
        return steps.count == 1 ? steps[0].step : nil
    }

    func requireNoUnknownOutcome() throws(Problem) {
        guard let unknown = unknownOutcomes.first else { return }
        throw Problem(
            .wrongState,
            "the outcome of the checkpoint \"\(unknown.checkpoint)\" is unknown. Check whether its effect has happened, "
                + "and settle it in the inbox, with the field settle, or with amas task resume --happened or --run-again"
        )
    }
}
