import ClusterState
import Raft
import RaftServer
import Synchronization
import Tracing
import WriteAheadLog

/// The outcome of a command; the protocol has an associated type of the same name.
typealias StateOutcome = Outcome

/// The replicated state as the machine that the log is applied to. Applies on the server's thread; everybody else reads the
/// root that was published last.
final class ClusterMachine: ReplicatedStateMachine {
    typealias Outcome = StateOutcome

    /// A state that no longer changes. Readers hold the lock only to copy one reference.
    private final class Root: Sendable {
        let state: ClusterState
        init(_ state: ClusterState) { self.state = state }
    }

    private let published: Mutex<Root>
    private let observers: Observers
    private let history = HashHistory()
    private let registered: Mutex<RegisteredFolders>
    private let payloads = Mutex<NodePayloads?>(nil)
    private let ownSession = Mutex<Envelope.Session?>(nil)
    private let appliedEntries = Atomic<UInt64>(0)

    init(observers: Observers, initial: ClusterState = ClusterState()) {
        published = Mutex(Root(initial))
        registered = Mutex(RegisteredFolders(initial, .empty, []))
        self.observers = observers
    }

    var state: ClusterState {
        let root = published.withLock { $0 }
        return root.state
    }

    private func replaceState(by state: ClusterState) {
        let root = Root(state)
        let old = published.withLock { published in
            defer { published = root }
            return published
        }
        // What only the old one held is freed here: readers need not wait for that.
        withExtendedLifetime(old) {}
    }

    var clusterTimeMicroseconds: UInt64 { state.now.microseconds }
    var lastErasureIndex: LogIndex { LogIndex(state.lastErasureIndex) }
    var progress: UInt64 { appliedEntries.load(ordering: .relaxed) }

    /// That of this run of the node.
    var session: Envelope.Session? {
        get { ownSession.withLock { $0 } }
        set { ownSession.withLock { $0 = newValue } }
    }

    /// See `Cluster.hasRecovered`.
    var hasRecovered: Bool { hasRecovered(state) }
    func hasRecovered(_ state: ClusterState) -> Bool { session.flatMap { state.sessionFloor(of: $0) } != nil }

    /// The state's hash after the entry at `index`, if that is not too long ago.
    func hash(at index: LogIndex) -> StateHash? { history.hash(at: index) }

    func use(_ store: PayloadStore) {
        let source = NodePayloads(store)
        payloads.withLock { $0 = source }
        var state = state
        state.payloadSource = source
        replaceState(by: state)
    }

    func recovered(_ membership: Membership, _ entries: [Entry]) {
        let folders = RegisteredFolders(state, membership, entries)
        registered.withLock { $0 = folders }
    }

    /// Whether a node takes part with this folder. One that starts votes before it knows what is committed, and has to know for
    /// whom.
    func verdict(on peer: Hello, isConfigured: Bool) -> FolderVerdict {
        let state = state
        return registered.withLock {
            $0.verdict(
                on: peer.node, with: peer.incarnation, isMadeToJoin: peer.isMadeToJoin,
                recognizedAt: peer.recognizedAt, generation: peer.generation, state, isConfigured: isConfigured)
        }
    }

    var generation: UInt16 {
        let state = state
        return registered.withLock { $0.generation(state) }
    }

    /// Where a member is reached, by the part of the log that is not applied yet.
    func loggedAddress(of node: NodeID) -> PeerAddress? {
        let state = state
        return registered.withLock { $0.address(of: node, state) }.flatMap { PeerAddress($0) }
    }

    func recognizes(_ node: NodeID, by folder: Incarnation) -> LogIndex {
        let state = state
        return registered.withLock { $0.recognizes(node, by: folder, state) }
    }

    func recognized(asking own: NodeID, _ folder: Incarnation) -> Set<NodeID>? {
        let state = state
        return registered.withLock { $0.recognized(asking: own, folder, state) }
    }

    func apply(_ entries: [Entry]) throws(StateMachineHalt) -> [Completion<Outcome>] {
        var state = state
        var applied: [Applied] = []
        var completions: [Completion<Outcome>] = []
        applied.reserveCapacity(entries.count)
        // What is read from the log again at a start was traced when it happened.
        let isTraced = hasRecovered(state)
        for entry in entries {
            let span = isTraced ? entry.startApplySpan() : nil
            defer { span?.end() }
            CrashReport.willApply(entry)
            let result: Applied
            switch entry.kind {
            case .command:
                do throws(UpgradeRequired) {
                    result = try state.apply(index: entry.index, term: entry.term, entry: entry.data)
                } catch {
                    publish(state, applied)
                    throw StateMachineHalt(
                        reason:
                            """
                            entry \(error.index) requires state machine \
                            version \(error.machineVersion.map { "\($0)" } ?? "a later one"), but this node \
                            supports \(state.supportedVersion): upgrade this node
                            """
                    )
                }
            case .noop:
                result = state.applyInternal(index: entry.index, term: entry.term)
            case .configuration:
                result = state.applyInternal(
                    index: entry.index, term: entry.term, membership: try? Membership(decoding: entry.data))
            }
            keep(result.payloads)
            applied.append(result)
            appliedEntries.add(1, ordering: .relaxed)
            if let session = result.session {
                completions.append(
                    Completion(session: session, sequence: result.sequence, outcome: result.outcome))
            }
        }
        publish(state, applied)
        return completions
    }

    /// Before the state that names them is published.
    private func keep(_ brought: [BroughtPayload]) {
        guard !brought.isEmpty else { return }
        guard let payloads = payloads.withLock({ $0 }) else {
            preconditionFailure("a server gives its machine a store")
        }
        for payload in brought { payloads.put(payload) }
    }

    /// For a machine that was made with the state of a backup, and does not run.
    func refound(_ refounding: Refounding, term: Term, folder: Incarnation) {
        var state = state
        refounding.apply(to: &state, term: term, folder: folder, tenant: Cluster.defaultTenant)
        replaceState(by: state)
    }

    func skip(_ entry: Entry) {
        var state = state
        let applied = state.skip(index: entry.index, term: entry.term)
        publish(state, [applied])
    }

    private func publish(_ state: ClusterState, _ applied: [Applied]) {
        replaceState(by: state)
        history.append(applied)
        observers.notify(AppliedBatch(state: state, applied: applied, isRestored: false))
    }

    func image() -> any StateImage { Image(state: state) }

    private struct Image: StateImage {
        let state: ClusterState

        func write(to sink: (ArraySlice<UInt8>) throws -> Void) throws {
            var writer = SnapshotWriter(state)
            while let chunk = writer.next() { try sink(chunk[...]) }
        }

        var payloads: [NeededPayload] {
            state.payloads.map { NeededPayload(id: NodePayloads.id($0.digest), length: Int($0.length)) }
        }
    }

    func install(_ read: (_ maximumBytes: Int) throws -> [UInt8]) throws {
        var reader = SnapshotReader(supporting: state.supportedVersion)
        while true {
            let bytes = try read(256 << 10)
            if bytes.isEmpty { break }
            try reader.append(bytes[...])
        }
        var state = try reader.finish()
        state.payloadSource = payloads.withLock { $0 }
        replaceState(by: state)
        history.restart(at: state.index, state.hash)
        observers.notify(AppliedBatch(state: state, applied: [], isRestored: true))
    }
}
