import ArgumentParser
import Egress
import JSON

struct QueuesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "queues", abstract: "List the worker queues with their steps and workers, and deploy versions.",
        subcommands: [Versions.self, Deploy.self, Rollback.self, Undeploy.self])
    @Option(
        name: .long,
        help: ArgumentHelp(
            "First set how many steps of a queue may start in a minute; 0 for no limit.", valueName: "queue=steps"))
    var limit: String?
    @OptionGroup var options: ClientOptions

    func run() async throws {
        if let parts = limit?.split(separator: "=").map(String.init) {
            guard parts.count == 2, let rate = Int64(parts[1]) else {
                throw ValidationError("--limit must be QUEUE=STEPS")
            }
            _ = try await options.client().request(
                .patch, "/api/v1/queues/\(parts[0].percentEncoded)", body: ["max_per_minute": .integer(rate)])
        }
        try await options.printList(
            "queues",
            columns: [
                "name", "agents", "waiting", "delayed", "running", "workers", "max_per_minute", "current_version",
                "oldest_waiting_seconds", "unclaimable",
            ])
    }
}

struct WorkersCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "workers", abstract: "List the workers that are asking for steps or running them.")
    @OptionGroup var options: ClientOptions

    func run() async throws {
        try await options.printList("workers", columns: ["name", "queues", "running", "polling", "version"])
    }
}

extension ClientOptions {
    func printList(_ name: String, at path: String? = nil, columns: [String]) async throws {
        let body = try await client().list("/api/v1/\(path ?? name)", name)
        guard output == .table else { return TaskPrinting.printJSON(body) }
        let rows = (body[name]?.arrayValue ?? []).map { item in columns.map { TaskPrinting.plain(item[$0]) } }
        Terminal.output(Terminal.table([columns.map { $0.uppercased() }] + rows))
    }
}
