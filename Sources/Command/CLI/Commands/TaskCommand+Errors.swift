import ArgumentParser
import Egress
import JSON
import Node

extension TaskCommand {
    struct Errors: AsyncParsableCommand, IDArguments {
        static let configuration = CommandConfiguration(
            abstract: "Group failed tasks by their error, largest group first.",
            discussion: """
                The tasks of a group have the same type, the same reason, and the same message apart from numbers and \
                IDs, which are shown as #. amas task list and amas task resume take a group's ID as --group.
                """)
        @OptionGroup var options: ClientOptions
        @OptionGroup var failures: FailureOptions
        @Option(help: "Only tasks of this type.") var type: String?
        @Option(help: "Only tasks with this tag. Can be repeated; a task must have all.") var tag: [String] = []
        @Option(help: ArgumentHelp("Only the children of this task.", valueName: "id")) var parent: String?
        @Option(help: "Maximum number of groups (1 to 1000).") var limit = 20

        private static let patternCharacters = 120

        func validate() throws {
            guard (1...1000).contains(limit) else { throw ValidationError("--limit must be from 1 to 1000") }
        }

        mutating func resolveIDs() async throws(CommandFailure) {
            if let text = parent { parent = try await options.taskID(text) }
        }

        func run() async throws {
            var query = "?limit=\(limit)\(failures.query)"
            if let type { query += "&task_type=\(type.percentEncoded)" }
            if !tag.isEmpty { query += "&tag=\(tag.joined(separator: ",").percentEncoded)" }
            if let parent { query += "&parent_id=\(parent.percentEncoded)" }
            let body = try await options.client().request(.get, "/api/v1/error-groups" + query).body
            guard options.output == .table else { return TaskPrinting.printJSON(body) }
            let rows = (body["groups"]?.arrayValue ?? []).map { Self.row($0) }
            Terminal.output(Terminal.table([["GROUP", "TASKS", "LAST FAILURE", "TYPE", "REASON", "ERROR"]] + rows))
            if let total = body["total"]?.integerValue, total > rows.count {
                Terminal.error("\(rows.count) of \(total) groups; raise --limit to see more")
            }
            if body["truncated"]?.boolValue == true {
                Terminal.error("too many tasks have failed to count them all; narrow the search with --since or --type")
            }
            if body["partial"]?.boolValue == true {
                Terminal.error("PostgreSQL is unavailable: only recent tasks are counted")
            }
        }

        private static func row(_ group: JSONValue) -> [String] {
            let pattern = TaskPrinting.plain(group["pattern"])
            let start = pattern.count > patternCharacters ? "\(pattern.prefix(patternCharacters))…" : pattern
            let fields = ["id", "count", "last_failed_at", "task_type", "reason"]
            return fields.map { TaskPrinting.plain(group[$0]) } + [start]
        }
    }
}
