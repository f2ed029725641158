import ArgumentParser
import Egress
import JSON
import Node

extension ClusterCommand {
    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Add a node to the cluster.",
            discussion: """
                Start the node with `cluster.join: true` and an empty data directory created by `amas init`. The \
                command returns when the node has caught up. The node is promoted to voter as soon as that gives an \
                odd number of voters.
                """)
        @Argument(help: "Node ID.", transform: MemberID.init) var member: MemberID
        @Option(help: "Peer address at which the other members reach the node, as host:port.") var peer: String
        @Option(help: "Display name of the node.") var name: String?
        @Flag(help: "Add a gateway: it serves requests and runs tasks, but never votes.") var gateway = false
        @OptionGroup var options: ClientOptions

        func run() async throws {
            try await MemberRequest(options).run(
                .post, "members",
                [
                    "member_id": .integer(member.number), "peer_address": .string(peer),
                    "name": .string(name ?? "node\(member)"), "role": .string(gateway ? "gateway" : "voter"),
                ])
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Remove a member from the cluster. Its tasks move to other nodes.")
        @Argument(help: "Member ID.", transform: MemberID.init) var member: MemberID
        @OptionGroup var options: ClientOptions

        func run() async throws {
            try await MemberRequest(options).run(.delete, "members/\(member)", nil)
        }
    }

    struct Replace: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Replace a voter with another node, or readmit it with a new data directory.",
            discussion: """
                With --with and --peer, a new node replaces the member as voter once it has caught up. Use \
                --incarnation when the member has lost its data directory: run `amas init`, pass the incarnation that \
                it prints, and start the member while this command waits. The cluster rejects the member before that. \
                The command returns when the member is a voter.
                """)
        @Argument(help: "Member ID.", transform: MemberID.init) var member: MemberID
        @Option(help: "ID of the new node.", transform: MemberID.init) var with: MemberID?
        @Option(help: "Peer address of the new node, as host:port.") var peer: String?
        @Option(help: "Display name of the new node.") var name: String?
        @Option(help: "Incarnation of the member's new data directory.") var incarnation: String?
        @OptionGroup var options: ClientOptions

        func run() async throws {
            var body: [String: JSONValue] = [:]
            if let incarnation {
                guard with == nil, peer == nil else { throw usage }
                body["incarnation"] = .string(incarnation)
            } else {
                guard let with, let peer else { throw usage }
                body["member_id"] = .integer(with.number)
                body["peer_address"] = .string(peer)
                body["name"] = .string(name ?? "node\(with)")
            }
            try await MemberRequest(options).run(.post, "members/\(member)/replace", body, untilItVotes: true)
        }

        private var usage: CommandFailure {
            CommandFailure(
                code: .usage,
                message: "specify --with and --peer for a new node, or --incarnation for a new data directory")
        }
    }

    struct Promote: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Wait until a joining member is promoted to voter.",
            discussion:
                """
                Promotion is automatic: a member that has caught up becomes a voter as soon as that gives an odd \
                number of voters.
                """
        )
        @Argument(help: "Member ID.", transform: MemberID.init) var member: MemberID
        @OptionGroup var options: ClientOptions

        func run() async throws {
            try await MemberRequest(options).run(.post, "members/\(member)/promote", nil, untilItVotes: true)
        }
    }

    struct Drain: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Drain a member: it gets no new tasks, and its running tasks continue.")
        @Argument(help: "Member ID.", transform: MemberID.init) var member: MemberID
        @Flag(help: "Undo the drain.") var off = false
        @OptionGroup var options: ClientOptions

        func run() async throws {
            try await MemberRequest(options).run(.post, "members/\(member)/drain", ["drain": .bool(!off)])
        }
    }

    struct TransferLeadership: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Transfer leadership to another voter.")
        @Argument(help: "ID of the target voter (default: the most up-to-date voter).", transform: MemberID.init)
        var member: MemberID?
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let body: [String: JSONValue] = member.map { ["member_id": .integer($0.number)] } ?? [:]
            let answer = try await options.client().request(
                .post, "/api/v1/cluster/transfer-leadership", body: JSONValue(members: body)
            ).body
            if options.output == .json { TaskPrinting.printJSON(answer) }
            guard let leader = answer["leader"]?.stringValue else {
                throw CommandFailure(
                    code: .timeout, message: "the leader stepped down, but no new leader was elected before the timeout"
                )
            }
            if options.output == .table { Terminal.output("leader \(leader)") }
        }
    }
}

/// Asks for a change of the members and waits for it.
struct MemberRequest {
    private let options: ClientOptions
    private let client: ClusterClient

    init(_ options: ClientOptions) throws {
        self.options = options
        client = try options.client()
    }

    /// - Parameter untilItVotes: one that has caught up and waits for another member to vote with is not done.
    func run(
        _ method: HTTPMethod, _ path: String, _ body: [String: JSONValue]?, untilItVotes: Bool = false
    ) async throws {
        let end = ContinuousClock.now + .seconds(options.timeout)
        // The answer must come before the time is up: it says what the change waits for.
        let accepted = try await client.request(
            method, "/api/v1/cluster/\(path)", body: body.map { JSONValue(members: $0) },
            headers: [HTTPHeader("prefer", "wait=\(min(2, options.timeout / 2))")])
        let answer = accepted.body
        if options.output == .table {
            let now = answer["tolerance_before"]?.integerValue ?? 0
            Terminal.output(
                """
                voters \(TaskPrinting.plain(answer["voters"]))  tolerates \(now) failure\(now == 1 ? "" : "s") \
                now, \(TaskPrinting.plain(answer["tolerance"])) after the change
                """
            )
        }
        var progress = Progress(isDone: answer["done"] == .bool(true), waitsFor: answer["waits_for"]?.stringValue)
        var told = ""
        while !progress.isDone {
            guard ContinuousClock.now < end else {
                let reason = progress.waitsFor.map { ": \($0)" } ?? ""
                throw CommandFailure(code: .timeout, message: "accepted, and still in progress\(reason)")
            }
            // Somebody may have to start a node for it to go on. That it lacks less than before is no news.
            if let reason = progress.waitsFor, told != reason.filter({ !$0.isNumber }) {
                told = reason.filter { !$0.isNumber }
                Terminal.error("waits: \(reason)")
            }
            try await Task.sleep(for: .milliseconds(250))
            let status = try await client.request(.get, "/api/v1/cluster")
            // For a node that has not applied the change yet, nothing is under way.
            guard !status.isOlder(than: accepted) else { continue }
            progress = Progress(
                of: answer["member_ids"]?.arrayValue ?? [], in: status.body, untilTheyVote: untilItVotes)
        }
        switch options.output {
        case .json: TaskPrinting.printJSON(progress.completing(answer))
        case .table: Terminal.output("done" + (progress.waitsFor.map { ": \($0)" } ?? ""))
        }
    }

    /// How far a change is.
    private struct Progress {
        var isDone: Bool
        var waitsFor: String?

        init(isDone: Bool, waitsFor: String?) {
            (self.isDone, self.waitsFor) = (isDone, waitsFor)
        }

        /// As the cluster's status says.
        init(of ids: [JSONValue], in cluster: JSONValue, untilTheyVote: Bool) {
            let changing = cluster["changing"]?.arrayValue ?? []
            let members = (cluster["members"]?.arrayValue ?? []).filter { $0["member_id"].map(ids.contains) ?? false }
            let isAwaited = untilTheyVote && members.contains { $0["role"] == .string("joining") }
            isDone = !isAwaited && !ids.contains(where: changing.contains)
            waitsFor = members.lazy.compactMap { $0["waits_for"]?.stringValue }.first
            if !isDone, waitsFor == nil { waitsFor = cluster["waits_for"]?.stringValue }
        }

        func completing(_ answer: JSONValue) -> JSONValue {
            guard var fields = answer.objectValue else { return answer }
            fields["done"] = .bool(isDone)
            fields["waits_for"] = waitsFor.map { .string($0) } ?? .null
            return JSONValue(members: fields)
        }
    }
}
