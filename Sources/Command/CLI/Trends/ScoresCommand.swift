import APICore
import ArgumentParser
import Egress
import JSON
import Node
import Telemetry

struct ScoresCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "scores", abstract: "Show and export the scores of tasks.",
        discussion: "amas task feedback gives a score.", subcommands: [Show.self, Export.self])

    struct Show: AsyncParsableCommand, TaskIDArgument {
        static let configuration = CommandConfiguration(abstract: "Show the scores of a task.")
        @Argument(help: "Task ID.") var id: String
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let body = try await options.client().request(.get, "/api/v1/tasks/\(id.percentEncoded)/scores").body
            guard options.output == .table else { return TaskPrinting.printJSON(body) }
            let rows = (body["scores"]?.arrayValue ?? []).map { score in
                ["name", "score", "given_by", "given_at", "comment"].map { TaskPrinting.plain(score[$0]) }
            }
            guard !rows.isEmpty else { return Terminal.output("no scores") }
            Terminal.output(Terminal.table([["NAME", "SCORE", "BY", "AT", "COMMENT"]] + rows))
        }
    }

    struct Export: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print tasks with their input, result and scores as JSON Lines, newest first.")
        @Option(help: "Only the tasks of this agent.") var agent: String?
        @Option(help: "Only tasks with this status, such as completed.") var status: String?
        @Option(help: .duration("Only tasks that were created within this time, such as 7d.")) var since: TimeSpan?
        @Flag(help: "Only tasks that have a score.") var scored = false
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let client = try options.client()
            var query: [String: String] = [:]
            query["agent"] = agent
            query["status"] = status
            query["created_after"] = since.map { WallTime(secondsAgo: $0.seconds).rfc3339 }
            repeat {
                let items = query.map { "\($0.key)=\($0.value.percentEncoded)" }.joined(separator: "&")
                let page = try await client.request(.get, "/api/v1/scores?\(items)").body
                for row in page["tasks"]?.arrayValue ?? [] where !scored || row["scores"] != [] {
                    TaskPrinting.printJSON(row)
                }
                query["cursor"] = page["next_cursor"]?.stringValue
            } while query["cursor"] != nil
        }
    }
}
