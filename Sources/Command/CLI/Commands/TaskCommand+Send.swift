import ArgumentParser
import Egress
import FoundationEssentials
import JSON
import Node

extension TaskCommand {
    struct Send: AsyncParsableCommand, TaskIDArgument {
        static let configuration = CommandConfiguration(
            abstract: "Send a message to a task.", discussion: "The message is kept until the task's agent receives it."
        )
        @OptionGroup var options: ClientOptions
        @Argument(help: "Task ID.") var id: String
        @Argument(help: "The topic that the agent receives.") var topic: String
        @Argument(help: "The message; - for standard input.") var value: String
        @Flag(help: "Read the message as JSON instead of text.") var json = false
        @Option(help: "A repetition with the same key sends nothing.") var idempotencyKey: String?

        func run() async throws {
            let encoded = try MessageArgument.json(of: value, isJSON: json)
            let body = JSONWriter.document { writer in
                writer.object { writer in
                    writer.field("topic", topic)
                    writer.field("value", raw: encoded)
                }
            }
            let response = try await options.client().request(
                .post, "/api/v1/tasks/\(id.percentEncoded)/messages", json: body,
                headers: [HTTPHeader("idempotency-key", idempotencyKey ?? UUID().uuidString)])
            guard options.output == .table else { return TaskPrinting.printJSON(response.body) }
            Terminal.output("sent to \(id) on \(topic)")
        }
    }
}
