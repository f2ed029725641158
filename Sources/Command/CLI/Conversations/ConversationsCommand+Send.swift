import ArgumentParser
import Egress
import FoundationEssentials
import JSON
import Node

extension ConversationsCommand {
    struct Send: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Send one message, and print its turn without waiting for it.")
        @OptionGroup var options: ClientOptions
        @OptionGroup var name: Name
        @Argument(help: "The message; - for standard input.") var value: String
        @Flag(help: "Read the message as JSON instead of text.") var json = false
        @Option(help: "While a turn is unfinished: queue (default), reject, interrupt or steer.") var ifBusy: String?
        @OptionGroup var customer: CustomerOption
        @Option(help: ArgumentHelp("What the agent finds in ctx.message_context.", valueName: "json"))
        var context: String?
        @Option(help: "A repetition with the same key sends nothing.") var idempotencyKey: String?

        func validate() throws {
            guard let context, JSONValue.read(Array(context.utf8)) == nil else { return }
            throw ValidationError("--context must be JSON, such as '{\"page\": \"/cart\"}'")
        }

        func run() async throws {
            let message = try MessageArgument.json(of: value, isJSON: json)
            let body = JSONWriter.document { writer in
                writer.object { writer in
                    writer.field("value", raw: message)
                    if let ifBusy { writer.field("if_busy", ifBusy) }
                    if let id = customer.id { writer.field("customer", id) }
                    if let context { writer.field("context", raw: Array(context.utf8)) }
                }
            }
            let turn = try await options.client().request(
                .post, name.path("/messages"), json: body,
                headers: [HTTPHeader("idempotency-key", idempotencyKey ?? UUID().uuidString)])
            TaskPrinting.print(turn.body, options.output)
        }
    }
}
