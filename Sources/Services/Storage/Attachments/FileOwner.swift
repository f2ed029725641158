public import ClusterState
import TextEncoding

/// What a file belongs to. The owner decides who may read the file, and its deletion erases the file.
public enum FileOwner: Sendable, Equatable {
    /// Holds a file until a task names it.
    case user(String)
    /// A root task with its descendants.
    case task(String)
    /// A deletion of the name after `revision` erases the file. A later conversation of that name is another owner.
    case conversation(ConversationName, revision: UInt64)

    public enum Status: Sendable {
        case present, absent, unknown
        /// A pack that something needs for now.
        case inUse
    }

    /// Is stored beside the file without encryption, so it has only the digest of a conversation's name.
    public func label(tenant: String) -> String {
        switch self {
        case .user(let name): "user:\(name)"
        case .task(let id): id
        case .conversation(let name, _): ConversationDigest(name, tenant: tenant).description
        }
    }

    /// Nil for the label of a user or a task.
    static func conversationDigest(inLabel label: String) -> [UInt8]? { Hexadecimal.bytes(label) }

    var revision: UInt64 {
        switch self {
        case .user, .task: 0
        case .conversation(_, let revision): revision
        }
    }
}

extension ClusterState {
    /// The owner of the files of a task in the state. Nil for a turn that its conversation no longer has.
    public func fileOwner(of task: TaskView) -> FileOwner? {
        if task.spec.isTurn {
            return turn(of: task.key).map { .conversation($0.conversation.name, revision: $0.conversation.incarnation) }
        }
        let lineage = task.record.lineage
        guard lineage.hasConversation else { return .task(lineage.ancestors.last ?? task.key.id) }
        return .conversation(lineage.conversation.name, revision: lineage.conversation.incarnation)
    }

    /// Whether the attachment's owner is deleted. The file store follows a moment after the state.
    public func hasDeletedOwner(of file: StoredFile) -> Bool {
        if let digest = FileOwner.conversationDigest(inLabel: file.name).flatMap({ ConversationDigest(bytes: $0[...]) })
        {
            return file.attachment?.revision ?? 0 < deletionRevision(of: digest)
        }
        return TaskKey(tenant: file.tenant, id: file.name).map(isDeleted) ?? false
    }
}
