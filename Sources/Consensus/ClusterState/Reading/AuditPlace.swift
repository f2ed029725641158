/// A place in the audit chain: a record and everything before it.
public struct AuditPlace: Hashable, Sendable {
    /// Of the record; 0 before the first.
    public let number: UInt64
    /// Nobody finds another chain that ends with it.
    public let hash: StateHash
    /// Before the first record.
    public static let start = AuditPlace(number: 0, hash: .zero)

    public init(number: UInt64, hash: StateHash) {
        self.number = number
        self.hash = hash
    }

    /// That of the record which follows, with this line.
    public func next(_ line: String) -> AuditPlace {
        AuditPlace(number: number + 1, hash: Self.hash(of: line, after: hash.bytes))
    }

    /// The one formula of the chain.
    static func hash(of line: String, after previous: some Sequence<UInt8>) -> StateHash {
        var bytes = SpareBuffers.take()
        defer { SpareBuffers.giveBack(&bytes) }
        bytes.append(contentsOf: previous)
        bytes.append(contentsOf: line.utf8)
        return SHA256.hash(bytes)
    }
}

extension AuditHead {
    public var place: AuditPlace {
        guard let hash = StateHash(bytes: hash) else { preconditionFailure("the chain ends with a digest") }
        return AuditPlace(number: number, hash: hash)
    }
}
