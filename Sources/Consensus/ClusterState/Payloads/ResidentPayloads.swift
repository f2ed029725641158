import Synchronization

/// Serves the payloads that are in memory, and records whether another was needed.
final class ResidentPayloads: PayloadSource {
    private let source: any PayloadSource
    private let missed: Atomic<Bool> = Atomic(false)

    init(_ source: any PayloadSource) { self.source = source }

    var hasMissed: Bool { missed.load(ordering: .relaxed) }

    func resident(_ digest: StateHash) -> [UInt8]? { source.resident(digest) }

    func read(_ digest: StateHash) throws(PayloadError) -> [UInt8] {
        if let bytes = source.resident(digest) { return bytes }
        missed.store(true, ordering: .relaxed)
        throw .notResident
    }

    func perform(_ body: @escaping @Sendable () -> Void) { source.perform(body) }
}
