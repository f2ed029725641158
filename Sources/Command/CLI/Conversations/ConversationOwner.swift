import ArgumentParser

/// Whose conversation a command means. The default is the caller's.
struct ConversationOwner: ParsableArguments {
    @Option(help: "The team that owns the conversation.") var team: String?
    @Option(help: "The user who owns the conversation (default: you).") var user: String?

    func validate() throws {
        guard team == nil || user == nil else { throw ValidationError("use either --team or --user") }
    }

    /// - Parameter query: further parameters, encoded as `name=value`.
    func path(agent: String, key: String, suffix: String = "", query: [String] = []) -> String {
        var parameters = query
        if let team { parameters.append("team=\(team.percentEncoded)") }
        if let user { parameters.append("user=\(user.percentEncoded)") }
        let path = "/api/v1/agents/\(agent.percentEncoded)/conversations/\(key.percentEncoded)\(suffix)"
        return parameters.isEmpty ? path : "\(path)?\(parameters.joined(separator: "&"))"
    }
}
