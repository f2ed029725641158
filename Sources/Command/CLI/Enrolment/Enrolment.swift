import ClusterState
import Egress
import JSON
import Node
import Raft
import TextEncoding

/// A node that is started by a scheduler asks for itself what an operator would ask for it: `amas cluster add`, `replace` and
/// `remove`. It asks through the API, so the cluster judges and audits these requests like any others.
///
/// It never founds a cluster: that nobody answers does not show that there is none. And it never changes who the voters are.
struct Enrolment {
    private static let pause = Duration.milliseconds(500)
    /// For one request: longer than a node holds it through an election.
    private static let patience = Duration.seconds(6)
    /// How long a gateway that has stopped tries to be removed. It comes on top of its `Departure`.
    static let longestLeave = Duration.seconds(10)

    private let urls: [String]
    private let isGateway: Bool
    private let member: NodeConfiguration.Member
    private let configuration: NodeConfiguration
    private let folder: EnrolmentFolder

    init(_ configuration: NodeConfiguration, at urls: [String], asGateway isGateway: Bool) throws(CommandFailure) {
        guard let member = configuration.members.first(where: { $0.id == configuration.node }) else {
            throw CommandFailure(code: .usage, message: "--enrol: cluster.members must list this node and its address")
        }
        guard configuration.joins || !isGateway else {
            throw CommandFailure(
                code: .usage, message: "--gateway requires cluster.join: a gateway cannot bootstrap a cluster")
        }
        (self.urls, self.isGateway, self.member, self.configuration) = (urls, isGateway, member, configuration)
        folder = EnrolmentFolder(configuration)
    }

    // MARK: Coming

    /// Waits until the node has a folder with which it may start; false if it is told to end before.
    func join(unless isToldToEnd: () -> Bool) async throws(CommandFailure) -> Bool {
        // It asks nobody then: after a power cut there is no quorum without it.
        if try isVoterWithFolder { return true }
        var told = ""
        while !isToldToEnd() {
            let obstacle = try await isVoterWithFolder ? nil : obstacle(to: enrol)
            if let obstacle, obstacle != told {
                told = obstacle
                Terminal.error("waiting to join the cluster: \(obstacle)")
            }
            // Also at the end: `amas init` may still hold the folder, and other members hear of it a moment later.
            try? await Task.sleep(for: Self.pause)
            if obstacle == nil { return !isToldToEnd() }
        }
        return false
    }

    private var isVoterWithFolder: Bool {
        get throws(CommandFailure) { try folder.isEnrolled && !isGateway }
    }

    /// Every step may be repeated, also by the next process.
    private func enrol(_ client: ClusterClient) async throws(CommandFailure) {
        let role = try await role(client)
        guard isGateway ? [nil, "gateway"].contains(role) : ["voter", "joining"].contains(role) else {
            throw Self.obstacle("member \(member.id) is not a \(isGateway ? "gateway" : "voter") of this cluster")
        }
        // A gateway has promised nothing, and its last run may have left the cluster: that folder is never taken again.
        if isGateway, try folder.isEnrolled { try folder.discard() }
        let incarnation = try folder.prepare()
        if isGateway {
            _ = try await client.request(
                .post, "/api/v1/cluster/members",
                body: [
                    "member_id": .integer(Int64(member.id.rawValue)), "name": .string(member.name),
                    "peer_address": .string("\(member.peer)"), "role": .string("gateway"),
                ])
        }
        _ = try await client.request(.post, "\(path)/replace", body: ["incarnation": .string("\(incarnation)")])
        // The others refuse the new folder as long as the lost one has a vote.
        if role == "voter" { throw Self.obstacle("the vote of the lost data directory is being withdrawn") }
        try folder.confirm()
    }

    // MARK: Going

    /// For a node that has stopped. A voter stays a member.
    func leave() async throws(CommandFailure) {
        guard isGateway, try folder.exists else { return }
        let isDone = await Patience.wait(Self.longestLeave) {
            // Gateways that end together are removed one after the other.
            while !Task.isCancelled, await !isRemoved() { try? await Task.sleep(for: Self.pause) }
        }
        guard isDone else {
            throw CommandFailure(
                code: .degraded,
                message: "this node is still a member; unless it will restart, run amas cluster remove \(member.id)")
        }
    }

    private func isRemoved() async -> Bool {
        do {
            return try await obstacle(to: remove) == nil
        } catch {
            return false
        }
    }

    private func remove(_ client: ClusterClient) async throws(CommandFailure) {
        if try await role(client) == "gateway" { _ = try await client.request(.delete, path) }
    }

    // MARK: Asking

    private var path: String { "/api/v1/cluster/members/\(member.id)" }

    /// What this node is to a cluster that can change its members; nil if it is none of them.
    private func role(_ client: ClusterClient) async throws(CommandFailure) -> String? {
        let cluster = try await client.request(.get, "/api/v1/cluster") { $0.body["has_quorum"] == .bool(true) }.body
        guard cluster["has_quorum"] == .bool(true) else { throw Self.obstacle("the cluster has no quorum") }
        guard cluster["cluster_id"] == .string(configuration.clusterID) else {
            throw Self.obstacle("the cluster at this URL is not \(configuration.clusterID)")
        }
        // This node may be the founder that is missing: a folder made to join would keep it out for good.
        guard cluster["machine_version"]?.integerValue ?? 0 >= ClusterState.membersSince else {
            throw Self.obstacle("not all bootstrap members have started: amas init --new-cluster")
        }
        let own = cluster["members"]?.arrayValue?.first { $0["member_id"] == .integer(Int64(member.id.rawValue)) }
        return own?["role"]?.stringValue
    }

    /// Why the attempt failed, or nil. Each has a new connection: behind one address there may be a node that is cut off.
    /// - Throws: what no further attempt would mend.
    private func obstacle(
        to attempt: (ClusterClient) async throws(CommandFailure) -> Void
    ) async throws(CommandFailure) -> String? {
        let key = Secret(try InputFile.text(configuration.apiKeyFile).trimmed)
        let client = try ClusterClient(urls: urls, credential: .key(key), timeout: Self.patience)
        var obstacle: String?
        do {
            try await attempt(client)
        } catch {
            obstacle = error.message
        }
        await client.shutdown()
        return obstacle
    }

    private static func obstacle(_ reason: String) -> CommandFailure { CommandFailure(code: .failed, message: reason) }
}
