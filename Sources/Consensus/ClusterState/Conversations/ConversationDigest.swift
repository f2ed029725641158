import SwiftProtobuf

/// Identifies the name of a conversation in tombstones and in PostgreSQL, which do not have its key in plain text.
public struct ConversationDigest: TableKey, Hashable, Comparable, Sendable, CustomStringConvertible {
    private let sha256: StateHash

    public init(_ name: ConversationName, tenant: String) {
        let parts: [String] = [tenant, name.user, name.team, name.agent, name.key]
        sha256 = SHA256.hash(Array(parts.joined(separator: "\0").utf8))
    }

    public init?(bytes: ArraySlice<UInt8>) {
        guard let sha256 = StateHash(bytes: bytes) else { return nil }
        self.sha256 = sha256
    }

    public var bytes: [UInt8] { sha256.bytes }
    public var description: String { sha256.description }

    func append(to bytes: inout [UInt8]) { bytes.append(contentsOf: sha256.bytes) }

    func bucket(of count: UInt64) -> NumberKey {
        NumberKey(bytes.prefix(4).reduce(UInt64(0)) { $0 << 8 | UInt64($1) } % count)
    }

    public static func < (left: ConversationDigest, right: ConversationDigest) -> Bool { left.sha256 < right.sha256 }
}
