import ArgumentParser
import Egress
import JSON

extension TaskCommand {
    struct Feedback: AsyncParsableCommand, TaskIDArgument {
        static let configuration = CommandConfiguration(
            abstract: "Score a finished task's result. A later score of the same name replaces it.")
        @Argument(help: "Task ID.") var id: String
        @Option(help: "From 0 (useless) to 1 (fully right).") var score: Double
        @Option(help: "What is scored, such as accuracy (default: overall, which also teaches agent selection).")
        var name: String?
        @Option(help: "Comment, visible to other users.") var comment: String?
        @OptionGroup var options: ClientOptions

        func validate() throws {
            guard (0...1).contains(score) else { throw ValidationError("--score must be from 0 to 1") }
        }

        func run() async throws {
            var body: [String: JSONValue] = ["score": .number(score), "comment": .string(comment ?? "")]
            body["name"] = name.map(JSONValue.string)
            let reply = try await options.client().request(
                .post, "/api/v1/tasks/\(id.percentEncoded)/feedback", body: JSONValue(members: body))
            guard options.output == .table else { return TaskPrinting.printJSON(reply.body) }
            Terminal.output("scored \(id) with \(TaskPrinting.plain(reply.body["score"]))")
        }
    }
}
