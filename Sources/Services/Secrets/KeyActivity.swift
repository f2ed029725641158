import Synchronization

/// Records when this node last sealed a value with each key. A value is stored some time after it is sealed, and until
/// then no scan of the stores can find it.
public final class KeyActivity: Sendable {
    /// Longer than a Raft proposal or a write of the projector can take.
    public static let settlingTime = Duration.seconds(40)

    private struct Use {
        var last: ContinuousClock.Instant
        var openWrites = 0
    }

    private let uses = Mutex<[String: Use]>([:])

    /// The keys that may have sealed a value that is not stored yet.
    public func unsettledKeys(at now: ContinuousClock.Instant = .now) -> [String] {
        uses.withLock { uses in
            uses.filter { $0.value.openWrites > 0 || now - $0.value.last < Self.settlingTime }.keys.sorted()
        }
    }

    /// Keeps the key unsettled until `endWrite`, for a write that can take longer than `settlingTime`.
    public func beginWrite(with keyID: String) { recordUse(of: keyID, addingWrites: 1) }

    public func endWrite(with keyID: String) { recordUse(of: keyID, addingWrites: -1) }

    func recordUse(of keyID: String, addingWrites writes: Int = 0) {
        guard !keyID.isEmpty else { return }
        uses.withLock { uses in
            uses[keyID] = Use(last: .now, openWrites: (uses[keyID]?.openWrites ?? 0) + writes)
        }
    }
}
