/// Verifies a backup (`BackupFormat`) that comes in pieces of any size. Keeps the state, and hands the payloads on.
///
/// After an error the reader is of no more use.
public struct BackupReader: Sendable {
    private enum Field {
        case magic
        case length
        case chunk(length: Int)
        case payload(StateHash, length: Int)

        var length: Int {
            switch self {
            case .magic: BackupFormat.magic.count
            case .length: BackupFormat.lengthBytes
            case .chunk(let length), .payload(_, let length): length
            }
        }
    }

    /// Nil at the end.
    private var expected: Field? = .magic
    /// What has come of it.
    private var pending: [UInt8] = []
    private var snapshot: SnapshotReader
    private var state: ClusterState?
    private var payloads: ArraySlice<Field> = []

    /// - Parameter version: a backup under a newer machine version is refused.
    public init(supporting version: UInt32 = ClusterState.supportedMachineVersion) {
        snapshot = SnapshotReader(supporting: version)
    }

    /// - Returns: the payloads that these bytes complete, verified.
    @discardableResult
    public mutating func append(_ bytes: ArraySlice<UInt8>) throws(BackupError) -> [BroughtPayload] {
        var rest = bytes
        var completed: [BroughtPayload] = []
        while !rest.isEmpty {
            guard let field = expected else { throw .damaged }
            let missing = field.length - pending.count
            pending += rest.prefix(missing)
            rest = rest.dropFirst(missing)
            guard pending.count == field.length else { break }
            expected = try take(field)
            if case .payload(let digest, _) = field { completed.append(BroughtPayload(digest: digest, bytes: pending)) }
            pending = []
        }
        return completed
    }

    /// The state, once it and all its payloads have come.
    public func finish() throws(BackupError) -> ClusterState {
        guard expected == nil, let state else { throw .truncated }
        return state
    }

    /// - Returns: the field that follows.
    private mutating func take(_ field: Field) throws(BackupError) -> Field? {
        switch field {
        case .magic:
            guard pending == BackupFormat.magic else { throw .unknownFormat }
            return .length
        case .length:
            let length = pending.reduce(0) { $0 << 8 | Int($1) }
            guard length <= SnapshotFormat.chunkBytes else { throw .damaged }
            guard length == 0 else { return .chunk(length: length) }
            try finishSnapshot()
        case .chunk:
            do {
                try snapshot.append(pending)
            } catch {
                throw BackupError(error)
            }
            return .length
        case .payload(let digest, _):
            guard SHA256.hash(pending) == digest else { throw .damaged }
        }
        return payloads.popFirst()
    }

    private mutating func finishSnapshot() throws(BackupError) {
        do {
            let state = try snapshot.finish()
            payloads = state.payloads.map { Field.payload($0.digest, length: Int(clamping: $0.length)) }[...]
            self.state = state
        } catch {
            throw BackupError(error)
        }
    }
}
