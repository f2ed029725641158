import ClusterState
import Raft
import Synchronization

/// Whether the members agree about the state (`design/state.md` 9). Every node tells the others the hash of its state at its last
/// applied index and at the last round index before it; the chain of hashes makes one agreement cover everything before.
struct HashExchange: Sendable {
    /// Reports at multiples of this are comparable between nodes that never stop at the same place.
    static let roundIndices: UInt64 = 256

    static func round(before index: LogIndex) -> LogIndex {
        LogIndex(index.rawValue / roundIndices * roundIndices)
    }

    struct Report: Equatable, Sendable {
        var machineVersion: UInt32
        var index: LogIndex
        var hash: StateHash
    }

    enum Verdict: Equatable, Sendable {
        case agreed
        /// A quorum has the other value at this index: this node is the one that is wrong.
        case contradicted(LogIndex)
        /// No value has a majority any more: nobody can say who is right.
        case undecidable(LogIndex)
    }

    private let node: NodeID
    private var latest: [NodeID: [Report]] = [:]
    /// The highest index at which the member was seen to agree with this node.
    private var agreed: [NodeID: LogIndex] = [:]
    /// The members that have another state than this node, as far as they have said since. Not who is wrong: see `Verdict`.
    private(set) var dissenters: Set<NodeID> = [] {
        didSet { if dissenters.isEmpty { disputed = nil } }
    }
    /// The first index at which one of them has another hash than this node. Who has stopped there says no other: whether anybody is
    /// right can be told only if all who went on tell theirs of then.
    private(set) var disputed: LogIndex?

    /// - Parameter node: this one.
    init(node: NodeID) { self.node = node }

    /// Who has left says no more, and would differ for ever.
    mutating func forgetAll(but members: [NodeID]) {
        latest = latest.filter { members.contains($0.key) }
        agreed = agreed.filter { members.contains($0.key) }
        dissenters.formIntersection(members)
    }

    /// Takes a report; compares it with this node's own hash at that index, if it is known.
    mutating func receive(_ report: Report, from member: NodeID, own: (LogIndex) -> StateHash?, voters: Membership)
        -> Verdict
    {
        var reports = latest[member] ?? []
        reports.append(report)
        if reports.count > 8 { reports.removeFirst(reports.count - 8) }
        latest[member] = reports
        guard let mine = own(report.index) else { return .agreed }
        if mine == report.hash {
            agreed[member] = max(agreed[member] ?? .zero, report.index)
            dissenters.remove(member)
            return .agreed
        }
        if let known = disputed, own(known) != nil {
            disputed = min(known, report.index)
        } else {
            disputed = report.index
        }
        dissenters.insert(member)
        return judge(report.index, own: mine, voters: voters)
    }

    /// Takes what another node knows to be shared by a quorum: a node that hears but one other learns from it that it is wrong.
    func receiveConfirmed(_ report: Report, own: (LogIndex) -> StateHash?) -> Verdict {
        own(report.index).map { $0 == report.hash } ?? true ? .agreed : .contradicted(report.index)
    }

    /// Only voters count: however many gateways there are, and whatever they say, they neither stop the voters nor outvote them.
    private func judge(_ index: LogIndex, own: StateHash, voters: Membership) -> Verdict {
        func value(of member: NodeID) -> StateHash? {
            member == node ? own : latest[member]?.last { $0.index == index }?.hash
        }
        let values = voters.members.compactMap(value)
        if values.contains(where: { other in other != own && voters.isQuorum { value(of: $0) == other } }) {
            return .contradicted(index)
        }
        // A voter that has not been heard may yet side with anybody.
        let isOpen = values.contains { one in voters.isQuorum { value(of: $0) ?? one == one } }
        return isOpen ? .agreed : .undecidable(index)
    }

    /// The highest index whose hash a quorum, this node included, is known to share.
    func confirmed(applied: LogIndex, voters: Membership) -> LogIndex {
        voters.quorumValue { $0 == node ? applied : agreed[$0] ?? .zero } ?? .zero
    }

    /// The last entry that the member is known to have applied.
    func appliedIndex(of member: NodeID) -> LogIndex { agreed[member] ?? .zero }

    /// Whether all of these members are known to share this node's hash at `index`.
    func isAgreed(through index: LogIndex, by members: [NodeID]) -> Bool {
        dissenters.isEmpty && members.allSatisfy { agreed[$0, default: .zero] >= index }
    }

    /// Whom this node reports to. A gateway's word counts for nothing with another, and their reports would grow with the square
    /// of their number.
    func recipients(among membership: Membership) -> [NodeID] {
        let isGateway = membership.gateways.contains(node)
        return membership.members.filter { $0 != node && !(isGateway && membership.gateways.contains($0)) }
    }
}

extension HashExchange.Report {
    /// version (4), index (8), hash (32)
    func encoded() -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.appendLittleEndian(machineVersion)
        bytes.appendLittleEndian(index.rawValue)
        bytes.append(contentsOf: hash.bytes)
        return bytes
    }

    init?(decoding bytes: [UInt8]) {
        guard bytes.count == 44, let hash = StateHash(bytes: bytes[12...]) else { return nil }
        machineVersion = bytes[...].littleEndian(at: 0)
        index = LogIndex(bytes[...].littleEndian(at: 4))
        self.hash = hash
    }
}
