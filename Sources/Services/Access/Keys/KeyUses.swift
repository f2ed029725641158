import Synchronization

/// Which keys' last use this node has noted or tried to note. Bounded in what it remembers, and in what is under way.
final class KeyUses: Sendable {
    private static let remembered = 10_000
    private static let underWayLimit = 16

    private struct State {
        /// Microseconds since 1970, by key.
        var notedAt: [String: UInt64] = [:]
        var underWay = 0
    }

    private let state = Mutex(State())

    /// True if the caller shall note it now, and then say `end`.
    func begin(_ id: String, at now: UInt64, every microseconds: UInt64) -> Bool {
        state.withLock { state in
            guard state.underWay < Self.underWayLimit, !now.isWithin(microseconds, of: state.notedAt[id] ?? 0) else {
                return false
            }
            if state.notedAt.count >= Self.remembered { state.notedAt = [:] }
            state.notedAt[id] = now
            state.underWay += 1
            return true
        }
    }

    func end() { state.withLock { $0.underWay -= 1 } }
}
