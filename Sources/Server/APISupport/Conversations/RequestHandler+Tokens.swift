package import APICore
package import ClusterState
import RaftServer
import SwiftProtobuf

extension RequestHandler {
    /// The route has checked that the caller may use the conversation.
    package func endTokens(of name: ConversationName, _ call: Call) async throws(Problem) {
        guard try await !newest().conversationTokenIDs(of: name, tenant: call.tenant).isEmpty else { return }
        var command = ConversationTokensEnded()
        command.name = name
        let outcome: Outcome
        do throws(RequestError) {
            outcome = try await propose(.conversationTokensEnded(command), for: call)
        } catch {
            throw Problem(write: error)
        }
        if case .rejected(let rejection) = outcome { throw refusal(rejection) }
    }
}
