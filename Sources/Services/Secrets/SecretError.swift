public enum SecretError: Error, Sendable, Equatable, CustomStringConvertible {
    case noKeyring(String)
    /// No running member has the key.
    case unknownKey(String)
    /// This node lacks the key, and the named member has it.
    case keyOnOtherMember(String, member: String)
    /// Whichever key sealed the value, one of these running members could not open it.
    case noSharedKey([MemberKeys])
    /// This node does not know yet which keys the running members have.
    case membersUnknown
    case damaged

    /// Whether the same call may succeed on another node right now.
    public var isLocal: Bool {
        switch self {
        case .keyOnOtherMember, .membersUnknown: true
        case .noKeyring, .unknownKey, .noSharedKey, .damaged: false
        }
    }

    /// Whether the failure ends once all running members have reported the same keyring.
    public var isTemporary: Bool {
        switch self {
        case .keyOnOtherMember, .membersUnknown, .noSharedKey: true
        case .noKeyring, .unknownKey, .damaged: false
        }
    }

    public var description: String {
        switch self {
        case .noKeyring(let reason): "this node has no usable keyring (secrets.keyring_file): \(reason)"
        case .unknownKey(let id): "this node's keyring lacks the key \(id); all nodes need the same keyring"
        case .keyOnOtherMember(let id, let member):
            "this node's keyring lacks the key \(id); copy the keyring file of \(member)"
        case .noSharedKey(let members):
            "nothing is sealed while the running members have no key in common "
                + "(\(members.map(\.description).joined(separator: "; "))); "
                + "give every member the same keyring file, or stop the member that has another"
        case .membersUnknown: "this node has not received the key IDs of the other members yet; try again"
        case .damaged: "the stored value fails authentication; if it is a secret, set it again"
        }
    }
}
