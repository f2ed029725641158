import ArgumentParser
import Egress
import JSON
import Node

struct DashboardCommand: AsyncParsableCommand, IDArguments {
    static let configuration = CommandConfiguration(
        commandName: "dashboard", abstract: "Print the link to the dashboard, or to one task in it.",
        discussion: "The link contains no credential. To open it, run: xdg-open \"$(amas dashboard)\"")

    @Argument(help: "A task ID.") var task: String?
    @OptionGroup var options: ClientOptions

    mutating func resolveIDs() async throws(CommandFailure) {
        if let text = task { task = try await options.taskID(text) }
    }

    func run() async throws {
        // Fails with the usual message if no cluster is configured.
        _ = try options.client()
        let base = String(options.urlsOrLogin[0].reversed().drop { $0 == "/" }.reversed())
        let link = "\(base)/ui/\(task.map { "tasks/\($0.percentEncoded)" } ?? "")"
        switch options.output {
        case .json: TaskPrinting.printJSON(["url": .string(link)])
        case .table: Terminal.output(link)
        }
    }
}
