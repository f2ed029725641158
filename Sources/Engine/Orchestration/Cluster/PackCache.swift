import ClusterState

/// The packs that were read last. A replay reads their values one at a time.
struct PackCache {
    /// Enough for all checkpoints of the largest task.
    private static let limitBytes = Int(Limits.version1.checkpointBytesPerTask)
    private static let limitCount = 1_024

    private var packs: [StateHash: [UInt8]] = [:]
    /// Oldest first.
    private var order: [StateHash] = []
    private var bytes = 0

    subscript(digest: StateHash) -> [UInt8]? { packs[digest] }

    mutating func insert(_ pack: [UInt8], for digest: StateHash) {
        guard packs.updateValue(pack, forKey: digest) == nil else { return }
        order.append(digest)
        bytes += pack.count
        while bytes > Self.limitBytes || order.count > Self.limitCount {
            bytes -= packs.removeValue(forKey: order.removeFirst())?.count ?? 0
        }
    }
}
