import SwiftProtobuf
import TextEncoding

/// PostgreSQL has a task's spec unsealed, and a conversation's key must stay sealed. So the stored spec of a turn's
/// descendant has the digest of the conversation's name in its place.
extension TaskSpec {
    private static let digestPrefix = "sha256:"

    public func withoutConversationKey(tenant: String) -> TaskSpec {
        guard lineage.hasConversation else { return self }
        var spec = self
        let digest = ConversationDigest(lineage.conversation.name, tenant: tenant)
        spec.lineage.conversation.key = Self.digestPrefix + digest.description
        return spec
    }

    /// Nil if the spec has a key, or no conversation.
    public var digestOfConversation: ConversationDigest? {
        let key = lineage.conversation.key
        guard key.hasPrefix(Self.digestPrefix) else { return nil }
        return Hexadecimal.bytes(String(key.dropFirst(Self.digestPrefix.count)))
            .flatMap { ConversationDigest(bytes: $0[...]) }
    }
}

extension ClusterState {
    public func nameOfConversation(incarnation: UInt64) -> ConversationName? {
        tables.conversations[NumberKey(incarnation)]?.name
    }
}
