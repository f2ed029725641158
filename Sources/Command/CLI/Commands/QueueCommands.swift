import ArgumentParser
import JSON

struct QueuesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "queues", abstract: "List the worker queues with their steps and workers.")
    @OptionGroup var options: ClientOptions

    func run() async throws {
        try await options.printList("queues", columns: ["name", "agents", "waiting", "delayed", "running", "workers"])
    }
}

struct WorkersCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "workers", abstract: "List the workers that are asking for steps or running them.")
    @OptionGroup var options: ClientOptions

    func run() async throws {
        try await options.printList("workers", columns: ["name", "queues", "running", "polling"])
    }
}

extension ClientOptions {
    fileprivate func printList(_ name: String, columns: [String]) async throws {
        let body = try await client().list("/api/v1/\(name)", name)
        guard output == .table else { return TaskPrinting.printJSON(body) }
        let rows = (body[name]?.arrayValue ?? []).map { item in columns.map { TaskPrinting.plain(item[$0]) } }
        Terminal.output(Terminal.table([columns.map { $0.uppercased() }] + rows))
    }
}
