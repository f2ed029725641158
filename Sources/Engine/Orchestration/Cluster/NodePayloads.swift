import ClusterState
import Synchronization
import Threads
import WriteAheadLog

/// The payloads of this node, as its state asks for them.
final class NodePayloads: PayloadSource {
    /// Each caller waits for its read, so the callers bound the queue.
    private static let threads = BlockingThreads(name: "amas-payloads", threads: 4, waiting: .max)
    private static let observerThreads = BlockingThreads(name: "amas-histories", threads: 2, waiting: .max)
    private let store: PayloadStore
    private let packs: Mutex<PackCache> = Mutex(PackCache())

    init(_ store: PayloadStore) {
        self.store = store
    }

    func put(_ payload: BroughtPayload) {
        store.put(Self.id(payload.digest), payload.bytes)
    }

    func resident(_ digest: StateHash) -> [UInt8]? { store.resident(Self.id(digest)) ?? packs.withLock { $0[digest] } }

    func readPack(_ digest: StateHash) throws(PayloadError) -> [UInt8] {
        if let pack = resident(digest) { return pack }
        let pack = try read(digest)
        packs.withLock { $0.insert(pack, for: digest) }
        return pack
    }

    func read(_ digest: StateHash) throws(PayloadError) -> [UInt8] {
        do throws(PayloadStoreError) {
            return try store.read(Self.id(digest))
        } catch {
            switch error {
            case .missing: throw .gone
            case .storage, .damaged, .unknownFormatVersion, .closed: throw .unreadable(reason: "\(error)")
            }
        }
    }

    func perform(_ body: @escaping @Sendable () -> Void) { Self.threads.enqueue { _ in body() } }

    func performForObserver(_ body: @escaping @Sendable () -> Void) { Self.observerThreads.enqueue { _ in body() } }

    func pinned() -> any PayloadSource { NodePayloads(store.pinned()) }

    static func id(_ digest: StateHash) -> PayloadID {
        guard let id = PayloadID(bytes: digest.bytes) else { preconditionFailure("both are SHA-256") }
        return id
    }
}
