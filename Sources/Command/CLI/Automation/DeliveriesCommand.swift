import ArgumentParser
import Egress
import JSON
import Node

struct DeliveriesCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "deliveries", abstract: "Inspect and decide about actions and callbacks.",
        subcommands: [List.self, Show.self, Redeliver.self, Resolve.self])
    static let resource = Resource(
        name: "deliveries",
        columns: [
            ("DELIVERY", "delivery_id"), ("INTEGRATION", "integration"), ("ACTION", "action"), ("STATUS", "status"),
            ("ATTEMPTS", "attempts"), ("URL", "result.url"), ("ERROR", "error"),
        ])

    /// Prints the delivery once it has ended, and fails unless it was delivered.
    static func follow(_ first: JSONValue, _ client: ClusterClient, _ options: ClientOptions) async throws {
        var delivery = first
        let (id, end) = (TaskPrinting.plain(first["delivery_id"]), ContinuousClock.now + client.timeout)
        var isOpen: Bool { delivery["status"] == "pending" || delivery["status"] == "sending" }
        while isOpen, ContinuousClock.now < end {
            try await Task.sleep(for: .milliseconds(200))
            delivery = try await client.request(.get, resource.path(id)).body
        }
        resource.print(delivery, options)
        guard delivery["status"] != "delivered" else { return }
        throw isOpen
            ? CommandFailure(
                code: .timeout, message: "the delivery is still being tried; see amas deliveries show \(id)")
            : CommandFailure(
                code: .failed,
                message: "\(TaskPrinting.plain(delivery["status"])): \(TaskPrinting.plain(delivery["error"]))")
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List recent deliveries, the newest first.")
        @Option(help: "Only those of this integration, or callback.") var integration: String?
        @Option(help: "pending, sending, delivered, failed or uncertain.") var status: String?
        @Option(help: "Only those about this task.") var task: String?
        @Option(help: "How many to list.") var limit: Int = 20
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let filters = [("integration", integration), ("status", status), ("task_id", task), ("limit", "\(limit)")]
            let query = PercentEncoding.form(filters.compactMap { name, value in value.map { (name, $0) } })
            resource.print(page: try await options.client().request(.get, "\(resource.path())?\(query)").body, options)
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show a delivery, with its requests and responses.", discussion: Resource.showNote)
        @Argument(help: "The delivery's ID.") var id: String
        @OptionGroup var options: ClientOptions

        func run() async throws { try await resource.show(id, options) }
    }

    struct Redeliver: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Send a delivery again, and wait for its outcome.")
        @Argument(help: "The delivery's ID.") var id: String
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let client = try options.client()
            try await follow(try await client.postOnce(resource.path(id) + "/redeliver"), client, options)
        }
    }

    struct Resolve: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "End an uncertain or pending delivery without sending it.")
        @Argument(help: "The delivery's ID.") var id: String
        @Argument(help: "delivered if it has happened, or failed to discard it.") var status: String
        @OptionGroup var options: ClientOptions

        func run() async throws {
            resource.print(
                try await options.client().postOnce(resource.path(id) + "/resolve", ["status": .string(status)]),
                options)
        }
    }
}
