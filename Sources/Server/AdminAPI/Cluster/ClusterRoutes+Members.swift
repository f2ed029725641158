import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import Raft
import RaftServer
import SwiftProtobuf
import TextEncoding

// Changes of who takes part. Any node takes them: they are commands in the log, and the leader makes them true.
extension ClusterRoutes {
    /// `POST /api/v1/cluster/members`
    func addMember(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: ["member_id", "peer_address", "name", "role"])
        var member = newcomer(&fields)
        switch fields.text("role", 1...limits.memberNameBytes) {
        case nil, "voter": break
        case "gateway": member.roleCode = .gateway
        default: fields.refuse("role", "must be voter or gateway")
        }
        try fields.check()
        if let objection = cluster.state.objection(toAdding: member) { throw problem(objection) }
        let id = NodeID(member.nodeID)
        let change = MemberChange([id], in: cluster.state, try seen, adding: member.roleCode == .voter ? [id] : [])
        return try await make(change, .memberAdded(member), call)
    }

    /// `DELETE /api/v1/cluster/members/{member_id}`
    func removeMember(_ call: Call) async throws(Problem) -> Answer {
        let id = try knownMember(call).id
        let change = MemberChange([id], in: cluster.state, try seen, removing: [id])
        return try await make(change, .membersRemoved(.with { $0.nodeIds = [id.rawValue] }), call)
    }

    /// `POST /api/v1/cluster/members/{member_id}/promote`. The leader promotes without being asked: this waits for it.
    func promoteMember(_ call: Call) async throws(Problem) -> Answer {
        let member = try knownMember(call)
        _ = try fields(of: call, known: [])
        guard member.wanted == .voter else { throw Problem(.membersRefused, "a gateway cannot be promoted to voter") }
        return try await answer(MemberChange([member.id], in: cluster.state, try seen), call, until: .vote)
    }

    /// `POST /api/v1/cluster/members/{member_id}/replace`
    func replaceMember(_ call: Call) async throws(Problem) -> Answer {
        let old = try knownMember(call)
        var fields = try fields(of: call, known: ["member_id", "peer_address", "name", "incarnation"])
        guard let folder = fields.text("incarnation", 1...16) else {
            let member = newcomer(&fields)
            try fields.check()
            if let objection = cluster.state.objection(toAdding: member, replacing: old.id) {
                throw problem(objection)
            }
            let new = NodeID(member.nodeID)
            let change = MemberChange([old.id, new], in: cluster.state, try seen, removing: [old.id], heirs: [new])
            return try await make(
                change,
                .memberReplaced(
                    .with {
                        $0.nodeID = old.id.rawValue
                        $0.replacement = member
                    }), call, until: .vote)
        }
        // It is the same member, with the name and the address that it has.
        _ = try self.fields(of: call, known: ["incarnation"])
        guard folder.utf8.allSatisfy({ $0.hexadecimalValue != nil }), let incarnation = UInt64(folder, radix: 16) else {
            throw .invalid("incarnation", "must be the value that amas init printed for the new data directory")
        }
        // The state has a stopped member as running until the failure detector's entry is applied.
        let isReached = try seen.members.contains { $0.id == old.id && $0.isReached }
        if isReached, let node = cluster.state.node(old.id), node.status != .left,
            node.record.incarnation != incarnation
        {
            throw Problem(.membersRefused, "the member is running with its current data directory: stop it first")
        }
        let change = MemberChange(
            [old.id], in: cluster.state, try seen, adding: old.wanted == .voter ? [old.id] : [])
        // It is asked for again: the folder is the member's already, and the vote may still be to come.
        if old.record.incarnation == incarnation, old.record.nextIncarnation == 0 {
            return try await answer(change, call, until: .vote)
        }
        return try await make(
            change,
            .memberReincarnated(
                .with {
                    $0.nodeID = old.id.rawValue
                    $0.oldIncarnation = old.record.incarnation
                    $0.newIncarnation = incarnation
                }), call, until: .vote)
    }

    /// `POST /api/v1/cluster/members/{member_id}/drain`
    func drainMember(_ call: Call) async throws(Problem) -> Answer {
        let member = try knownMember(call)
        var fields = try fields(of: call, known: ["drain"])
        let isOn = fields.flag("drain") ?? true
        try fields.check()
        let command = NodeDrainRequested.with {
            $0.nodeID = member.id.rawValue
            $0.isOn = isOn
        }
        return try await make(
            MemberChange([member.id], in: cluster.state, try seen), .nodeDrainRequested(command), call, until: .taken)
    }

    /// `POST /api/v1/cluster/transfer-leadership`
    func transferLeadership(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: ["member_id"])
        let target = fields.integer("member_id", 1...Int64.max).map { NodeID(UInt64($0)) }
        if let target, cluster.status?.server.membership.voters.contains(target) != true {
            fields.refuse("member_id", "is not the ID of a voter")
        }
        try fields.check()
        guard try seen.hasQuorum else {
            throw Problem(.noQuorum, "cannot transfer leadership until a majority of the voters is reachable")
        }
        let isTransferred = await cluster.transferLeadership(to: target)
        note(isTransferred ? .done : .failed, target.map { "member/\($0)" } ?? "", call)
        guard isTransferred else {
            throw Problem(.membersRefused, "leadership transfer failed: the voter may be lagging or unreachable")
        }
        return try await readCluster(call)
    }

    // MARK: What they share

    private var seen: ClusterMembers {
        get throws(Problem) {
            guard let status = cluster.status else { throw Problem(.notReady, "the node is starting") }
            return status.members
        }
    }

    /// When a change is done.
    private enum Goal {
        case taken
        /// Everything is as wanted, but for votes that wait for further members.
        case settled
        case vote
    }

    private func make(
        _ change: MemberChange, _ body: Command.OneOf_Body, _ call: Call, until goal: Goal = .settled
    ) async throws(Problem) -> Answer {
        guard !cluster.state.members.isEmpty else {
            throw Problem(.notReady, "the cluster membership is not known yet")
        }
        if let risk = change.risk {
            // Then it is not the change that would stop the cluster.
            guard try seen.hasQuorum else {
                throw Problem(.noQuorum, "cannot change the membership until a majority of the voters is reachable")
            }
            throw Problem(.membersRefused, risk)
        }
        let outcome: Outcome
        do throws(RequestError) {
            outcome = try await propose(body, for: call)
        } catch {
            throw Problem(write: error)
        }
        if case .rejected(let rejection) = outcome { throw problem(rejection, change) }
        return try await answer(change, call, until: goal)
    }

    private func problem(_ objection: MemberObjection) -> Problem {
        switch objection {
        case .addressTaken(let id): .invalid("peer_address", "is already used by member \(id), \(cluster.name(of: id))")
        case .nameTaken(let id): .invalid("name", "is already used by member \(id)")
        case .joining(let id):
            Problem(
                .membersRefused,
                """
                member \(id) is joining and could receive the vote meant for the replacement: wait until it is a voter \
                (add another member, then amas cluster promote \(id)), or remove it first
                """
            )
        case .hasNoVote(let id):
            Problem(
                .membersRefused,
                "member \(id) is not a voter and cannot be replaced: remove it, then add the new member")
        }
    }

    private func problem(_ rejection: Rejection, _ change: MemberChange) -> Problem {
        if rejection == .unknownNode { return Problem(.notFound, "member not found") }
        if rejection == .alreadyExists, let id = change.subjects.last {
            let advice =
                cluster.state.member(id)?.role == .voter
                ? "it is a voter: specify a node that is not a member yet"
                : "to change it, run amas cluster remove \(id) first"
            return Problem(.membersRefused, "member \(id) already exists; \(advice)")
        }
        if rejection == .changeInFlight,
            let other = cluster.state.members.first(where: { !$0.isSettled && !change.subjects.contains($0.id) })
        {
            let activity = other.wanted == nil ? "leaving" : "joining"
            return Problem(
                .membersRefused,
                "another membership change is in progress: member \(other.id) is \(activity); retry when it has finished"
            )
        }
        if rejection == .stale {
            return Problem(
                .membersRefused, "the cluster has another data directory (incarnation) on record for this member")
        }
        return Problem(rejection)
    }

    /// Waits as long as the caller wants, then says how far it is.
    private func answer(
        _ change: MemberChange, _ call: Call, until goal: Goal
    ) async throws(Problem) -> Answer {
        let wait = try call.wait(limits: limits) ?? 0
        let deadline = ContinuousClock.now + .seconds(Int64(wait))
        @Sendable func isMade() -> Bool {
            guard goal != .taken else { return true }
            let (state, members) = (cluster.state, cluster.status?.members)
            return change.subjects.lazy.compactMap { state.member($0) }.allSatisfy { member in
                if goal == .vote, member.wanted == .voter, member.role != .voter { return false }
                return members?.isSettled(member, in: state) ?? member.isSettled
            }
        }
        await context.waits.run(limit: limits.waiters) {
            while !isMade(), ContinuousClock.now < deadline, (try? await Task.sleep(for: .milliseconds(50))) != nil {}
        }
        let isDone = isMade()
        var answer = Answer.json(status: isDone ? 200 : 202) { json in
            json.name("member_ids")
            json.array(of: change.subjects) { $0.integer($1.rawValue) }
            json.field("done", isDone)
            let own = goal == .taken ? nil : firstObstacle(of: change.subjects)
            json.field("waits_for", own ?? (isDone ? nil : cluster.membershipObstacle))
            json.field("voters", change.voters.count)
            json.field("tolerance_before", change.toleranceBefore)
            json.field("tolerance", change.tolerance)
        }
        answer.headers[.amasIndex] = cluster.state.revision.position
        if wait > 0 { answer.headers[.preferenceApplied] = "wait=\(wait)" }
        return answer
    }

    /// What the member itself still lacks, in words.
    func obstacle(of id: NodeID) -> String? {
        let state = cluster.state
        guard let member = state.member(id) else { return nil }
        return cluster.status?.members.obstacle(of: member, in: state)?.description(of: cluster.name(of: id))
    }

    /// Each obstacle is read once, because it can vanish at any moment. A lazy `compactMap` would read it again, and trap.
    func firstObstacle(of members: [NodeID]) -> String? {
        members.compactMap(obstacle(of:)).first
    }

    private func knownMember(_ call: Call) throws(Problem) -> MemberView {
        guard !cluster.state.members.isEmpty else {
            throw Problem(.notReady, "this node does not know the cluster membership yet")
        }
        guard let id = UInt64(digits: call.parameters[0]), let member = cluster.state.member(NodeID(id)) else {
            throw Problem(.notFound, "member not found")
        }
        return member
    }

    /// A voter; what is wrong with it the fields have noted.
    private func newcomer(_ fields: inout BodyFields) -> MemberAdded {
        fields.require("member_id")
        let id = UInt64(fields.integer("member_id", 1...Int64.max) ?? 0)
        let address = fields.requiredText("peer_address", 1...limits.memberAddressBytes)
        if !address.isEmpty, PeerAddress(address).map({ $0.port == 0 }) ?? true {
            fields.refuse("peer_address", "must be host:port")
        }
        let name = fields.text("name", 1...limits.memberNameBytes) ?? "node\(id)"
        return .with {
            $0.nodeID = id
            $0.roleCode = .voter
            $0.peerAddress = address
            $0.name = name
        }
    }
}
