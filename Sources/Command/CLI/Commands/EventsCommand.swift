import ArgumentParser
import Egress
import JSON
import Node

struct EventsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "events", abstract: "Print new cluster events, one per line.",
        discussion: """
            Listens for --timeout seconds, or until interrupted with --follow. If the connected node fails, the \
            command resumes at the next endpoint. Events are ordered within a channel.
            """)

    enum Channel: String, ExpressibleByArgument, CaseIterable {
        case cluster, providers, tasks, agents

        /// A route that needs the same permission.
        fileprivate var path: String {
            switch self {
            case .cluster: "/api/v1/cluster"
            case .providers: ProviderRequest.path
            case .tasks, .agents: "/api/v1/tasks?limit=1&consistency=stale"
            }
        }
    }

    @Flag(name: .shortAndLong, help: "Keep listening until interrupted.") var follow = false
    @Option(help: "Channel to subscribe to. Can be repeated (default: all that you may read).") var channel: [Channel] =
        []
    @OptionGroup var options: ClientOptions

    func run() async throws {
        let (client, output) = (try options.client(), options.output)
        let channels = try await readable(by: client)
        Terminal.error("listening to \(channels.map(\.rawValue).joined(separator: ", "))")
        try await withThrowingTaskGroup(of: Void.self) { group in
            for channel in channels {
                group.addTask {
                    try await EventFollowing(client: client, channel: channel.rawValue) { event in
                        output == .json ? TaskPrinting.printJSON(event) : Terminal.output(Self.line(event))
                    }.run(whileAllowed: channel.path)
                }
            }
            if !follow { group.addTask { try await Task.sleep(for: client.timeout) } }
            try await group.next()
            group.cancelAll()
        }
    }

    /// - Throws: if the cluster cannot be reached, or refuses a channel that was named, or all.
    private func readable(by client: ClusterClient) async throws(CommandFailure) -> [Channel] {
        var (readable, refusal) = ([Channel](), CommandFailure?.none)
        for wanted in Channel.allCases where channel.isEmpty || channel.contains(wanted) {
            do {
                _ = try await client.request(.get, wanted.path)
                readable.append(wanted)
            } catch {
                guard error.code == .access, channel.isEmpty else { throw error }
                refusal = error
            }
        }
        if readable.isEmpty, let refusal { throw refusal }
        return readable
    }

    private static func line(_ event: JSONValue) -> String {
        let head = ["occurred_at", "event", "task_id"].map { TaskPrinting.plain(event[$0]) }
        let details = shownFields.map { ($0, TaskPrinting.plain(event["data"]?[$0])) }.filter { !$1.isEmpty }
        return Terminal.table([head.filter { !$0.isEmpty } + details.map { "\($0)=\($1)" }])
    }

    private static let shownFields = [
        "leader", "term", "name", "node", "provider", "state", "status", "cause", "task_type", "agent", "attempt",
        "duration_seconds",
    ]
}
