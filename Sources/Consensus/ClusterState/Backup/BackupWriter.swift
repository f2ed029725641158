/// Gives the bytes of a backup (`BackupFormat`) a piece at a time, while the live state goes on.
public struct BackupWriter: Sendable {
    private let source: (any PayloadSource)?
    private var hasBegun = false
    /// Nil once it is written.
    private var snapshot: SnapshotWriter?
    private var payloads: ArraySlice<StateHash>

    /// - Parameter state: one that was just read, so that its payloads are still there. They stay as long as the writer does.
    public init(_ state: ClusterState) {
        source = state.payloadSource?.pinned()
        snapshot = SnapshotWriter(state)
        payloads = state.payloads.map(\.digest)[...]
    }

    /// The next piece; nil after the last.
    public mutating func next() async throws(PayloadError) -> [UInt8]? {
        guard hasBegun else {
            hasBegun = true
            return BackupFormat.magic
        }
        guard snapshot == nil else { return nextChunk() }
        guard let digest = payloads.popFirst() else { return nil }
        guard let source else { throw .notInline }
        let result: Result<[UInt8], PayloadError> = await withCheckedContinuation { continuation in
            source.perform {
                continuation.resume(returning: Result { () throws(PayloadError) in try source.read(digest) })
            }
        }
        return try result.get()
    }

    private mutating func nextChunk() -> [UInt8] {
        let chunk = snapshot?.next() ?? []
        if chunk.isEmpty { snapshot = nil }
        var length: [UInt8] = []
        length.appendBigEndian(UInt32(chunk.count))
        return length + chunk
    }
}
