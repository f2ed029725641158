/// The IDs of the keys in one member's keyring.
public struct MemberKeys: Sendable, Equatable, CustomStringConvertible {
    public let name: String
    /// In the order of the file. Empty if the member has no usable keyring.
    public let keyIDs: [String]

    public init(name: String, keyIDs: [String]) {
        self.name = name
        self.keyIDs = keyIDs
    }

    public var description: String { "\(name) has \(keyIDs.isEmpty ? "none" : keyIDs.joined(separator: ", "))" }
}

extension [MemberKeys] {
    /// Whether any of the members has a key.
    public var hasKeys: Bool { contains { !$0.keyIDs.isEmpty } }

    /// The first of the candidates that all of the members have.
    public func firstSharedKey(of candidates: [String]) -> String? {
        candidates.first { id in allSatisfy { $0.keyIDs.contains(id) } }
    }
}
