import ClusterState
import JSON
import LoopbackClient
import Raft
import SwiftProtobuf
import Synchronization
import Testing

@Suite("Changes of the members over HTTP")
struct MemberTests {
    private static let members = "/api/v1/cluster/members"

    @Test("a node that is added shows as changing until a configuration has it")
    func adding() async throws {
        try await TestNode.run { node async throws in
            let four = #"{"member_id":4,"peer_address":"127.0.0.1:7124","name":"four"}"#
            #expect(try await node.post(Self.members, four).problem == "not_ready")
            node.cluster.foundMembers(1)
            let reply = try await node.post(Self.members, four)
            #expect(reply.status == 202 && reply.json["done"]?.bool == false)
            #expect(reply.json["tolerance_before"]?.integer == 0 && reply.json["tolerance"]?.integer == 0)
            #expect(reply.json["voters"]?.integer == 1, "a second one waits for a third")
            #expect(try await node.post(Self.members, four).status == 202, "as a repeated request")
            let other = #"{"member_id":5,"peer_address":"127.0.0.1:7125"}"#
            let refused = try await node.post(Self.members, other)
            #expect(refused.status == 409 && refused.problem == "members_refused")
            #expect(try await node.get("/api/v1/cluster").json["changing"]?.array?.first?.integer == 4)
        }
    }

    @Test("the obstacle of a member may vanish at any moment of a request")
    func vanishingObstacle() async throws {
        try await TestNode.run { node async throws in
            node.cluster.foundMembers(1)
            _ = try await node.post(Self.members, #"{"member_id":4,"peer_address":"127.0.0.1:7124"}"#)
            var reasons: Set<String?> = []
            for statuses in 0..<16 {
                node.cluster.behaviour.withLock { ($0.joining, $0.statusesWithJoining) = ([NodeID(4)], statuses) }
                reasons.insert(try await node.get("/api/v1/cluster").json["waits_for"]?.stringValue)
            }
            #expect(reasons == [nil, "n4 is unreachable"])
        }
    }

    @Test("what would stop the cluster is refused, with the reason")
    func quorum() async throws {
        try await TestNode.run { node async throws in
            node.cluster.foundMembers(3)
            let removal = try await node.request("DELETE", "\(Self.members)/1")
            #expect(removal.status == 409 && removal.problem == "members_refused")
            #expect(removal.text.contains("only 0 of the 2 remaining voters are reachable and 2 are required"))
            #expect(node.cluster.state.members.allSatisfy { $0.wanted == .voter })
        }
        try await TestNode.run { node async throws in
            node.cluster.foundMembers(1)
            #expect(try await node.request("DELETE", "\(Self.members)/1").text.contains("would leave no voter"))
            #expect(try await node.request("DELETE", "\(Self.members)/9").status == 404)
        }
    }

    @Test("without a quorum that is what a change is refused for, and not as a mistake of the caller")
    func noQuorum() async throws {
        try await TestNode.run { node async throws in
            node.cluster.foundMembers(3)
            node.cluster.settle(voters: [1, 2, 3])
            node.cluster.behaviour.withLock { $0.voters = [1, 2, 3].map { NodeID($0) } }
            let four = #"{"member_id":4,"peer_address":"127.0.0.1:7124"}"#
            let addition = try await node.post(Self.members, four)
            #expect(addition.status == 503 && addition.problem == "no_quorum", "\(addition.text)")
            #expect(addition.text.contains("until a majority of the voters is reachable"))
            #expect(try await node.request("DELETE", "\(Self.members)/3").problem == "no_quorum")
            #expect(node.cluster.state.member(NodeID(4)) == nil)
        }
    }

    @Test("every wrong field is named")
    func fields() async throws {
        try await TestNode.run { node async throws in
            node.cluster.foundMembers(1)
            for body in [
                #"{"peer_address":"a:1"}"#, #"{"member_id":0,"peer_address":"a:1"}"#, #"{"member_id":4}"#,
                #"{"member_id":4,"peer_address":"nowhere"}"#, #"{"member_id":4,"peer_address":"a:1","role":"king"}"#,
                #"{"member_id":4,"peer_address":"a:1","colour":"red"}"#,
            ] {
                let reply = try await node.post(Self.members, body)
                #expect(reply.status == 422 && reply.problem == "invalid", "\(body)")
            }
            let replacement = try await node.post("\(Self.members)/1/replace", #"{"incarnation":"not hex"}"#)
            #expect(replacement.status == 422)
            let transfer = try await node.post("/api/v1/cluster/transfer-leadership", #"{"member_id":2}"#)
            #expect(transfer.status == 422)
        }
    }

    @Test("that a member comes back with a new folder may be asked again, until it votes and after that")
    func newFolder() async throws {
        try await TestNode.run { node async throws in
            node.cluster.foundMembers(3)
            node.cluster.settle(voters: [1, 2, 3])
            let command = Command.OneOf_Body.memberReincarnated(
                .with {
                    $0.nodeID = 3
                    $0.newIncarnation = 0xa1
                })
            node.cluster.apply(command)
            #expect(node.cluster.state.member(NodeID(3))?.record.nextIncarnation == 0xa1)
            let path = "\(Self.members)/3/replace"
            node.cluster.settle(voters: [1, 2], joining: [3])
            let joining = try await node.post(path, #"{"incarnation":"a1"}"#)
            #expect(joining.status == 202 && joining.json["done"]?.bool == false, "\(joining.text)")
            node.cluster.settle(voters: [1, 2, 3])
            let voting = try await node.post(path, #"{"incarnation":"a1"}"#)
            #expect(voting.status == 200 && voting.json["done"]?.bool == true, "\(voting.text)")
        }
    }

    @Test("a stopped member gets a new data directory before the log has its departure, and a running one does not")
    func newDirectoryOfStoppedMember() async throws {
        try await TestNode.run { node async throws in
            node.cluster.foundMembers(2)
            node.cluster.settle(voters: [1, 2])
            var stopped = NodeAvailable()
            stopped.nodeID = 2
            stopped.bootID = 1
            stopped.incarnation = 7
            stopped.name = "n2"
            stopped.machineVersionMax = ClusterState.supportedMachineVersion
            node.cluster.apply(.nodeAvailable(stopped))
            #expect(node.cluster.state.node(NodeID(2))?.status == .available)
            let running = try await node.post("\(Self.members)/1/replace", #"{"incarnation":"a1"}"#)
            #expect(running.status == 409 && running.text.contains("stop it first"), "\(running.text)")
            let accepted = try await node.post("\(Self.members)/2/replace", #"{"incarnation":"a1"}"#)
            #expect(node.cluster.state.member(NodeID(2))?.record.nextIncarnation == 0xa1, "\(accepted.text)")
        }
    }

    @Test("a member is drained, and taken back")
    func draining() async throws {
        try await TestNode.run { node async throws in
            node.cluster.foundMembers(1)
            #expect(try await node.post("\(Self.members)/1/drain", "").status == 200)
            #expect(node.cluster.state.members[0].record.drainRequested)
            #expect(try await node.post("\(Self.members)/1/drain", #"{"drain":false}"#).status == 200)
            #expect(!node.cluster.state.members[0].record.drainRequested)
        }
    }

    @Test("no two members have the same address or name, and who has it is said")
    func duplicates() async throws {
        try await TestNode.run { node async throws in
            node.cluster.foundMembers(1)
            node.cluster.settle(voters: [1])
            #expect(
                try await node.post(Self.members, #"{"member_id":4,"peer_address":"127.0.0.1:7124"}"#).status == 202)
            node.cluster.settle(voters: [1], joining: [4])
            let address = try await node.post(Self.members, #"{"member_id":5,"peer_address":"127.0.0.1:7124"}"#)
            #expect(address.status == 422 && address.text.contains(#""field":"peer_address""#))
            #expect(address.text.contains("is already used by member 4"))
            for name in ["node4", "n1"] {
                let body = #"{"member_id":5,"peer_address":"127.0.0.1:7125","name":"\#(name)"}"#
                let reply = try await node.post(Self.members, body)
                #expect(reply.status == 422 && reply.text.contains(#""field":"name""#))
                #expect(reply.text.contains("is already used by member \(name.suffix(1))"))
            }
            node.cluster.settle(voters: [1, 4])
            let successor = #"{"member_id":5,"peer_address":"127.0.0.1:7124","name":"node4"}"#
            let replacement = try await node.post("\(Self.members)/4/replace", successor)
            #expect(replacement.status != 422, "what the member that goes has may be taken over")
            #expect(
                try await node.post("\(Self.members)/1/replace", successor).text.contains("is already used by member 4")
            )
        }
    }

    @Test("a newcomer with a wrong address is added again with the right one; of a member it is said what to do")
    func correctedAddress() async throws {
        try await TestNode.run { node async throws in
            node.cluster.foundMembers(1)
            func add(_ id: UInt64, _ address: String) async throws -> HTTPReply {
                try await node.post(Self.members, #"{"member_id":\#(id),"peer_address":"\#(address)"}"#)
            }
            #expect(try await add(4, "127.0.0.1:1").status == 202)
            #expect(try await add(4, "127.0.0.1:7124").status == 202)
            #expect(node.cluster.state.member(NodeID(4))?.record.peerAddress == "127.0.0.1:7124")
            let refused = try await add(1, "127.0.0.1:7125")
            #expect(refused.status == 409 && refused.text.contains("member 1 already exists; it is a voter"))
            node.cluster.settle(voters: [1], joining: [4])
            _ = try await node.request("DELETE", "\(Self.members)/4")
            node.cluster.settle(voters: [1])
            let replace = "\(Self.members)/1/replace"
            #expect(try await node.post(replace, #"{"member_id":5,"peer_address":"127.0.0.1:1"}"#).status == 202)
            #expect(try await node.post(replace, #"{"member_id":5,"peer_address":"127.0.0.1:7125"}"#).status == 202)
            #expect(node.cluster.state.member(NodeID(5))?.record.peerAddress == "127.0.0.1:7125")
        }
    }

    @Test("a replacement that a joiner is in the way of, or of a member without a vote, says what to do instead")
    func replacementRefused() async throws {
        try await TestNode.run { node async throws in
            node.cluster.foundMembers(1)
            _ = try await node.post(Self.members, #"{"member_id":4,"peer_address":"127.0.0.1:7124"}"#)
            node.cluster.settle(voters: [1], joining: [4])
            let nine = #"{"member_id":9,"peer_address":"127.0.0.1:7129"}"#
            let voter = try await node.post("\(Self.members)/1/replace", nine)
            #expect(voter.status == 409 && voter.text.contains("member 4 is joining"))
            #expect(voter.text.contains("remove it first") && !voter.text.contains("when it has finished"))
            let joiner = try await node.post("\(Self.members)/4/replace", nine)
            #expect(joiner.status == 409 && joiner.text.contains("member 4 is not a voter"))
            #expect(joiner.text.contains("remove it"))
        }
    }
}
