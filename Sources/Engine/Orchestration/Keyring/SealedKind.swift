import ClusterState

/// The kinds of values that the keyring seals. The raw values appear in the API and in metric labels.
public enum SealedKind: String, CaseIterable, Sendable {
    /// A user's named secret, in the state.
    case secrets
    /// The credentials of an integration, in the state.
    case integrations
    /// The headers and the query of an MCP server, in the state.
    case mcpServers = "mcp_servers"
    /// A large checkpoint or stored model response, in the file store.
    case checkpoints
    /// The steps and checkpoints of one failed task, in PostgreSQL.
    case resumeData = "resume_data"
    /// The head, the state, one turn or one history item of a conversation, in PostgreSQL.
    case conversations
    /// A file of a task or a conversation, in the file store.
    case files

    /// Integrations and MCP servers store their credentials as secrets without an owner.
    init(secret record: SecretRecord, named name: String) {
        if !record.owner.isEmpty {
            self = .secrets
        } else {
            self = name.hasPrefix("mcp:") ? .mcpServers : .integrations
        }
    }
}
