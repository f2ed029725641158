import Raft
import SwiftProtobuf
import Testing

@testable import ClusterState

/// Whom a node that starts believes, by what its log says.
@Suite("Registered folders")
struct RegisteredFoldersTests {
    private let lost = Incarnation(71)
    private let new = Incarnation(72)
    private let node = NodeID(3)

    private func folder(_ contents: [Content]) throws -> Incarnation? {
        var entries: [Entry] = []
        for content in contents {
            let index = LogIndex(UInt64(entries.count + 1))
            let data: [UInt8]
            var kind = Entry.Kind.command
            switch content {
            case .members(let voters, let joining):
                kind = .configuration
                data = Membership(voters: voters.map { NodeID($0) }, joining: joining.map { NodeID($0) }).encoded()
            case .joint(let voters, let outgoing, let joining):
                kind = .configuration
                data = Membership(
                    voters: voters.map { NodeID($0) }, outgoing: outgoing.map { NodeID($0) },
                    joining: joining.map { NodeID($0) }
                ).encoded()
            case .comes(let folder):
                data = try encoded(
                    .nodeAvailable(.with { ($0.nodeID, $0.incarnation) = (node.rawValue, folder.rawValue) }), nil)
            case .replaced: data = try replacement()
            case .replacedAgain(let old, let folder): data = try replacement(of: old, by: folder)
            }
            entries.append(Entry(index: index, term: Term(1), kind: kind, data: data[...]))
        }
        return RegisteredFolders(ClusterState(), .empty, entries).folder(of: node, ClusterState())
    }

    private enum Content {
        case members([UInt64], joining: [UInt64])
        case joint([UInt64], outgoing: [UInt64], joining: [UInt64])
        case comes(Incarnation)
        case replaced
        case replacedAgain(Incarnation, by: Incarnation)
    }

    private func encoded(_ body: Command.OneOf_Body, _ session: Envelope.Session?) throws -> [UInt8] {
        try Envelope(
            command: Command(body), session: session, sequence: session == nil ? 0 : 1, floor: session == nil ? 0 : 1,
            tenant: ""
        ).encoded()
    }

    /// The command by which the node comes back with its new folder.
    private func replacement() throws -> [UInt8] { try replacement(of: lost, by: new) }

    private func replacement(of old: Incarnation, by new: Incarnation) throws -> [UInt8] {
        try encoded(
            .memberReincarnated(
                .with {
                    $0.nodeID = node.rawValue
                    ($0.oldIncarnation, $0.newIncarnation) = (old.rawValue, new.rawValue)
                }), Envelope.Session(node: NodeID(1), boot: BootID(1)))
    }

    @Test("who starts reads in its log where the others are, also those that joined after the state it starts from")
    func addresses() throws {
        let added = try encoded(
            .memberAdded(.with { ($0.nodeID, $0.roleCode, $0.peerAddress) = (3, .voter, "c:1") }), nil)
        let said = try encoded(
            .nodeAvailable(.with { ($0.nodeID, $0.incarnation, $0.peerAddress) = (3, 7, "0.0.0.0:1") }), nil)
        let entries = [added, said].enumerated().map {
            Entry(index: LogIndex(UInt64($0.offset + 1)), term: Term(1), kind: .command, data: $0.element[...])
        }
        let folders = RegisteredFolders(ClusterState(), .empty, entries)
        #expect(folders.address(of: node, ClusterState()) == "c:1", "what an operator has said counts more")
        #expect(folders.address(of: NodeID(4), ClusterState()) == nil)
    }

    @Test("the first folder counts, whatever comes later")
    func first() throws {
        #expect(try folder([.comes(lost), .comes(new)]) == lost)
        #expect(try folder([.comes(lost), .replaced, .comes(new)]) == lost)
    }

    @Test("a node comes back with another folder when a later configuration proves that its vote was gone")
    func replaced() throws {
        let rejoins: [Content] = [
            .members([1, 2, 3], joining: []), .comes(lost), .replaced,
            .joint([1, 2], outgoing: [1, 2, 3], joining: [3]), .members([1, 2], joining: [3]), .comes(new),
        ]
        for count in 3...6 { #expect(try folder(Array(rejoins.prefix(count))) == lost, "nothing is proved yet") }
        #expect(try folder(rejoins + [.joint([1, 2, 3], outgoing: [1, 2], joining: [])]) == new)
    }

    @Test("a second replacement names the folder that apply has at that entry")
    func replacedTwice() throws {
        let third = Incarnation(73)
        let learner: [Content] = [.members([1, 2], joining: [3]), .comes(lost), .replaced]
        let promotion: [Content] = [.joint([1, 2, 3], outgoing: [1, 2], joining: [])]
        #expect(try folder(learner + [.replacedAgain(new, by: third)] + promotion) == third)
        #expect(try folder(learner + [.replacedAgain(lost, by: third)] + promotion) == new)
        let voter: [Content] = [.members([1, 2, 3], joining: []), .comes(lost), .replaced]
        let rejoin: [Content] = [.joint([1, 2], outgoing: [1, 2, 3], joining: [3]), .members([1, 2], joining: [3])]
        #expect(try folder(voter + [.replacedAgain(new, by: third)] + rejoin + promotion) == new)
        #expect(try folder(voter + [.replacedAgain(lost, by: third)] + rejoin + promotion) == third)
    }

    @Test("a node that lags believes one that the cluster has recognized further on than it has applied")
    func laggingBehindTheOther() throws {
        var cluster = try Cluster(nodes: 0)
        try cluster.join(3, incarnation: lost.rawValue)
        let state = cluster.state
        let folders = RegisteredFolders(state, .empty, [])
        func verdict(_ folder: Incarnation, recognizedAt: LogIndex) -> FolderVerdict {
            folders.verdict(
                on: node, with: folder, isMadeToJoin: true, recognizedAt: recognizedAt, state, isConfigured: true)
        }
        #expect(verdict(lost, recognizedAt: .zero) == .accepted)
        #expect(verdict(new, recognizedAt: .zero) == .otherFolder(lost), "nobody has taken it in")
        #expect(verdict(new, recognizedAt: state.index) == .otherFolder(lost), "this node knows as much, and otherwise")
        #expect(verdict(new, recognizedAt: state.index.next) == .accepted)
        #expect(folders.recognizes(node, by: lost, state) == state.index)
        #expect(folders.recognizes(node, by: new, state) == .zero)
    }

    @Test("a founder that has heard of nobody takes no folder that was made later for another founder's")
    func founderThatHeardOfNobody() throws {
        let founders = Membership(voters: [NodeID(1), NodeID(2), NodeID(3)])
        func verdict(_ id: UInt64, isMadeToJoin: Bool, recognizedAt: LogIndex = .zero) -> FolderVerdict {
            RegisteredFolders(ClusterState(), founders, []).verdict(
                on: NodeID(id), with: new, isMadeToJoin: isMadeToJoin, recognizedAt: recognizedAt, ClusterState(),
                isConfigured: true)
        }
        #expect(verdict(3, isMadeToJoin: true) == .otherFolder(nil))
        #expect(verdict(3, isMadeToJoin: false) == .accepted)
        #expect(verdict(3, isMadeToJoin: true, recognizedAt: LogIndex(19)) == .accepted, "it was taken in meanwhile")
        #expect(verdict(4, isMadeToJoin: true) == .accepted, "it has no vote")
    }

    @Test("a voter can tell from its log that the cluster knows it, before it knows what is committed")
    func recognizedByTheLog() throws {
        let entries = try [
            Entry(
                index: LogIndex(1), term: Term(1), kind: .configuration,
                data: Membership(voters: [NodeID(1)], joining: [NodeID(3)]).encoded()[...]),
            Entry(
                index: LogIndex(2), term: Term(1), kind: .command,
                data: encoded(
                    .nodeAvailable(.with { ($0.nodeID, $0.incarnation) = (node.rawValue, new.rawValue) }), nil)[...]),
        ]
        let folders = RegisteredFolders(ClusterState(), .empty, entries)
        #expect(folders.recognizes(node, by: new, ClusterState()) == LogIndex(2))
        #expect(folders.recognizes(node, by: lost, ClusterState()) == .zero)
    }

    @Test("that its vote was gone may be known from a snapshot alone")
    func replacedBehindASnapshot() throws {
        var cluster = try Cluster(nodes: 0)
        try cluster.join(3, incarnation: lost.rawValue)
        let state = cluster.state
        let replaced = try replacement()
        let promoted = Membership(voters: [NodeID(1), NodeID(2), node], outgoing: [NodeID(1), NodeID(2)])
        let entries = [
            Entry(index: state.index.next, term: Term(1), kind: .command, data: replaced[...]),
            Entry(index: state.index.next.next, term: Term(1), kind: .configuration, data: promoted.encoded()[...]),
        ]
        func folder(_ membership: Membership) -> Incarnation? {
            RegisteredFolders(state, membership, entries).folder(of: node, state)
        }
        #expect(folder(Membership(voters: [NodeID(1), NodeID(2)], joining: [node])) == new)
        #expect(folder(Membership(voters: [NodeID(1), NodeID(2), node])) == lost, "it has a vote to lose")
    }

    @Test("one that has no vote yet keeps its folder while others come")
    func joinsWithOthers() throws {
        let joins: [Content] = [
            .members([1], joining: []), .members([1], joining: [3]), .comes(lost), .members([1], joining: [2, 3]),
            .joint([1, 2, 3], outgoing: [1], joining: []), .members([1, 2, 3], joining: []), .comes(new),
        ]
        for count in 3...joins.count { #expect(try folder(Array(joins.prefix(count))) == lost) }
    }

    @Test("one that loses its disk before it votes is known by the next folder when it votes")
    func losesFolderBeforeItsVote() throws {
        let joins: [Content] = [
            .members([1, 2], joining: [3]), .comes(lost), .replaced, .comes(new),
            .joint([1, 2, 3], outgoing: [1, 2], joining: []), .members([1, 2, 3], joining: []),
        ]
        #expect(try folder(joins) == new)
    }

    @Test("one that was removed and added again is another; one that joins keeps its folder when it gets its vote")
    func addedAgain() throws {
        let joins: [Content] = [
            .members([1, 2, 3], joining: []), .comes(lost), .joint([1, 2], outgoing: [1, 2, 3], joining: []),
            .members([1, 2], joining: []), .members([1, 2], joining: [3]), .comes(new),
            .joint([1, 2, 3], outgoing: [1, 2], joining: []), .members([1, 2, 3], joining: []),
        ]
        #expect(try folder(Array(joins.prefix(4))) == lost)
        for count in 6...joins.count { #expect(try folder(Array(joins.prefix(count))) == new) }
    }
}
