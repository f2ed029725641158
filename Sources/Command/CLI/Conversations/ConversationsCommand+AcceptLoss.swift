import ArgumentParser
import Egress
import Node

extension ConversationsCommand {
    struct AcceptLoss: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Let a conversation whose turns fail with state_lost continue.",
            discussion: "It continues from the state that is left, so its agent may repeat the effects of lost turns.")
        @OptionGroup var options: ClientOptions
        @OptionGroup var owner: ConversationOwner
        @Flag(help: "All conversations of all owners. Needs cluster:admin.") var all = false
        @Argument(help: "Agent ID.") var agent: String?
        @Argument(help: "The conversation's key.") var key: String?

        func validate() throws {
            let namesOne = agent != nil || owner.team != nil || owner.user != nil
            guard all ? !namesOne : key != nil else {
                throw ValidationError("give either an agent and a key, or --all")
            }
        }

        func run() async throws {
            var path = "/api/v1/conversations/accept-loss"
            if let agent, let key { path = owner.path(agent: agent, key: key, suffix: "/accept-loss") }
            _ = try await options.client().request(.post, path)
            Terminal.error("accepted the state of \(key ?? "all conversations")")
            if all { Terminal.error("Resume the turns that have failed with: amas task resume --error accept-loss") }
        }
    }
}
