import APICore
import APISupport
import ClusterState
import JSON
import Orchestration
import Storage
import SwiftProtobuf

/// A visitor rates a public turn. The score has a fixed name, so it replaces no other score and teaches no model.
extension PublicConversation {
    static let ratings: [String: UInt32] = ["up": 1_000_000, "down": 0]
    private static let scoreName = "visitor"

    func rate() async throws(Problem) -> Answer {
        let body = try JSONNode.object(call.body, fields: ["id", "rating"], limits)
        guard let id = body["id"]?.stringValue else { throw .invalid("id", "must be the ID of a reply or a turn") }
        guard let score = body["rating"]?.stringValue.flatMap({ Self.ratings[$0] }) else {
            throw .invalid("rating", "must be up or down")
        }
        try cluster.state.require(version: ClusterState.chatsSince, for: "feedback")
        let named = ChatID(id)
        var rated = try await turn(named?.task ?? "")
        // The ID of a part may name an earlier try.
        if named?.detail.isEmpty == false { rated = try await tries(from: rated).newest }
        // Of a steering message and the turn that it steers, only that turn is a run in the trends.
        rated = try await replyingTurn(for: rated)
        let task = try await routes.events.tasks.document(rated.key, cluster.state, isStrong: true)
        guard task.status.isTerminal else { throw Problem(.wrongState, "the reply has not finished") }
        var command = FeedbackGiven(on: task, by: token.sender)
        command.feedback.name = Self.scoreName
        command.feedback.scorePpm = score
        _ = try await routes.scores.commit(command, on: task.key, call)
        return Answer(status: 204)
    }
}
