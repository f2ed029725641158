import ArgumentParser
import Egress
import JSON
import Node

struct CustomersCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "customers", abstract: "Erase a customer's data.", subcommands: [Erase.self])

    struct Erase: AsyncParsableCommand {
        /// The cluster holds a request for this long while the erasure runs.
        private static let waitSeconds = 20

        static let configuration = CommandConfiguration(
            abstract: "Erase a customer's conversations, tasks, files and tokens.",
            discussion: """
                This cannot be undone. The command waits until the erasure has finished. The erasure continues if the \
                command is interrupted; repeat the command to wait again.
                """)
        @OptionGroup var options: ClientOptions
        @Argument(help: "The customer's label.") var id: String
        @Option(help: "The team whose customer it is.") var team: String?
        @Option(help: "The user whose customer it is (default: you).") var user: String?

        func validate() throws {
            guard !id.isEmpty else { throw ValidationError("the customer's label must not be empty") }
            guard team == nil || user == nil else { throw ValidationError("use either --team or --user") }
        }

        func run() async throws {
            let client = try options.client(waitingFor: "the erasure")
            let owner = team.map { "?team=\($0.percentEncoded)" } ?? user.map { "?user=\($0.percentEncoded)" } ?? ""
            let path = "/api/v1/customers/\(id.percentEncoded)\(owner)"
            let timeout = Duration.seconds(Self.waitSeconds + options.timeout)
            let wait = HTTPHeader("prefer", "wait=\(Self.waitSeconds)")
            var erasure = try await client.request(.delete, path, headers: [wait], patience: timeout).body
            while erasure["status"] == "erasing" {
                erasure = try await client.request(.get, path, headers: [wait], patience: timeout).body
            }
            guard options.output == .table else { return TaskPrinting.printJSON(erasure) }
            let columns = ["conversations", "tasks", "files", "tokens"]
            Terminal.output(
                Terminal.table([columns.map { $0.uppercased() }, columns.map { TaskPrinting.plain(erasure[$0]) }]))
            let hasFound = columns.contains { erasure[$0]?.numberValue != 0 }
            Terminal.error(
                hasFound ? "erased the customer \(id)" : "found nothing of the customer \(id) under this owner")
        }
    }
}
