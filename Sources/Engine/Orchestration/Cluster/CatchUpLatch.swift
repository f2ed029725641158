/// Keeps a node unready after its start until it has applied its backlog.
struct CatchUpLatch: Sendable {
    static let greatestLag: UInt64 = 64

    private var hasCaughtUp: Bool = false

    /// Whether this boot is close to the commit index, or has been before.
    mutating func observe(lag: UInt64) -> Bool {
        if lag <= Self.greatestLag { hasCaughtUp = true }
        return hasCaughtUp
    }
}
