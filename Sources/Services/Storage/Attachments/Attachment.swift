public import ClusterState
import FoundationEssentials
import Secrets
import SwiftProtobuf

/// One owner's copy of a file, with its envelope opened.
public struct Attachment: Sendable {
    public let stored: StoredFile
    public let reference: FileReference
    public let owner: FileOwner
    let key: DataKey

    /// Whether a conversation token has uploaded it.
    public var isFromToken: Bool { stored.attachment?.token ?? 0 != 0 }
}

/// All that is confidential about an attachment besides its chunks. Its JSON is a stored format.
struct Envelope: Codable {
    let key: DataKey
    let name: String
    let mediaType: String
    let size: UInt64
    let sha256: String
    let user: String?
    let task: String?
    /// The agent, the key, the user and the team.
    let conversation: [String]?

    init(_ reference: FileReference, of owner: FileOwner, key: DataKey) {
        self.key = key
        name = reference.name
        mediaType = reference.mediaType
        size = reference.size
        sha256 = reference.sha256
        user = if case .user(let name) = owner { name } else { nil }
        task = if case .task(let id) = owner { id } else { nil }
        conversation =
            if case .conversation(let name, _) = owner { [name.agent, name.key, name.user, name.team] } else { nil }
    }

    /// Binds a sealed envelope to its row, so that no change of the row gives the file to another owner.
    static func context(of file: StoredFile) -> String {
        ["attachment", file.tenant, file.id, file.name, file.attachment?.referenceID ?? ""].joined(separator: "\0")
    }

    func attachment(_ stored: StoredFile) -> Attachment {
        var reference = FileReference()
        reference.id = stored.attachment?.referenceID ?? ""
        reference.name = name
        reference.mediaType = mediaType
        reference.size = size
        reference.sha256 = sha256
        return Attachment(stored: stored, reference: reference, owner: owner(of: stored), key: key)
    }

    private func owner(of stored: StoredFile) -> FileOwner {
        if let task { return .task(task) }
        guard let parts = conversation, parts.count == 4 else { return .user(user ?? "") }
        var name = ConversationName()
        name.agent = parts[0]
        name.key = parts[1]
        name.user = parts[2]
        name.team = parts[3]
        return .conversation(name, revision: stored.attachment?.revision ?? 0)
    }
}
