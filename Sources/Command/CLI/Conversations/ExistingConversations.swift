import APICore
import Egress
import JSON
import Telemetry

/// The conversations of an agent, which keep their idle period until their next turn unless they get the new one.
struct ExistingConversations {
    private static let requestsAtOnce = 8

    private let agent: String
    private let client: ClusterClient
    private let conversations: [JSONValue]

    init(of agent: String, client: ClusterClient) async throws {
        self.agent = agent
        self.client = client
        let list = try await client.list("/api/v1/conversations?agent=\(agent.percentEncoded)", "conversations")
        conversations = list["conversations"]?.arrayValue ?? []
    }

    func preview(idleSeconds: Double) -> String {
        let cutoff = WallTime(secondsAgo: idleSeconds)
        let times = conversations.compactMap { $0["updated_at"]?.stringValue.flatMap { WallTime(rfc3339: $0) } }
        let expiring = idleSeconds == 0 ? 0 : times.count { $0 <= cutoff }
        return "\(expiring) of \(conversations.count) conversations have been idle for longer; this change deletes them"
    }

    func applyIdlePeriod() async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for (place, conversation) in conversations.enumerated() {
                if place >= Self.requestsAtOnce { try await group.next() }
                group.addTask { try await apply(at: path(of: conversation)) }
            }
            try await group.waitForAll()
        }
    }

    private func apply(at target: String) async throws {
        do {
            _ = try await client.request(.post, target, body: .object([:]))
        } catch {
            // It may have been deleted since the list was read.
            let remaining = try await ExistingConversations(of: agent, client: client).conversations
            if remaining.contains(where: { path(of: $0) == target }) { throw error }
        }
    }

    private func path(of conversation: JSONValue) -> String {
        let field = conversation["team"]?.stringValue == nil ? "user" : "team"
        let (key, owner) = (conversation["key"]?.stringValue ?? "", conversation[field]?.stringValue ?? "")
        return "\(AgentsCommand.path)/\(agent.percentEncoded)/conversations/\(key.percentEncoded)"
            + "/apply-idle-seconds?\(field)=\(owner.percentEncoded)"
    }
}
