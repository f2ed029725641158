import APICore
import ArgumentParser
import Egress
import JSON
import Node
import Telemetry

extension TaskCommand {
    struct List: AsyncParsableCommand, IDArguments {
        static let configuration = CommandConfiguration(
            abstract: "List tasks, newest first.",
            discussion: "A time is an age such as 30m, 12h or 7d, a date in UTC, or an RFC 3339 time.")
        @OptionGroup var options: ClientOptions
        @Option(help: "Only tasks with this status.") var status: String?
        @Option(help: "Only tasks of this type.") var type: String?
        @Option(help: "Only tasks of this team.") var team: String?
        @Option(help: ArgumentHelp("Only tasks of this customer.", valueName: "id")) var customer: String?
        @Option(help: "Only tasks with this agent in their plan.") var agent: String?
        @Option(help: "Only tasks with a step in this queue.") var queue: String?
        @Option(help: ArgumentHelp("Only tasks with a step on this version.", valueName: "version"))
        var workerVersion: String?
        @Option(help: ArgumentHelp("Only tasks that this user created.", valueName: "user")) var createdBy: String?
        @Option(help: "Only tasks with this priority.") var priority: Int?
        @Option(
            help: ArgumentHelp("Only tasks with these words in the title, description or tags.", valueName: "words"))
        var search: String?
        @Option(help: "Only tasks with this tag. Can be repeated; a task must have all.") var tag: [String] = []
        @Option(help: ArgumentHelp("Only the children of this task.", valueName: "id")) var parent: String?
        @Flag(help: "Leave out the tasks that another task has started.") var noChildren = false
        @Option(help: ArgumentHelp("Only tasks created at this time or later.", valueName: "time"))
        var createdAfter: String?
        @Option(help: ArgumentHelp("Only tasks created before this time.", valueName: "time"))
        var createdBefore: String?
        @OptionGroup var failures: FailureOptions
        @Option(help: ArgumentHelp("Only tasks that failed before this time.", valueName: "time"))
        var failedBefore: String?
        @Option(help: "Maximum number of tasks (1 to 1000).") var limit: Int = 20
        @Option(help: "Continue from the next_cursor of an earlier page.") var cursor: String?

        func validate() throws {
            guard (1...1000).contains(limit) else { throw ValidationError("--limit must be from 1 to 1000") }
            if noChildren, parent != nil { throw ValidationError("use either --parent or --no-children") }
        }

        mutating func resolveIDs() async throws(CommandFailure) {
            if let text = parent { parent = try await options.taskID(text) }
        }

        func run() async throws {
            let filters: [(name: String, value: String?)] = [
                ("status", status), ("task_type", type), ("team", team), ("agent", agent), ("created_by", createdBy),
                ("priority", priority.map(String.init)), ("q", search), ("cursor", cursor), ("customer", customer),
                ("queue", queue), ("version", workerVersion), ("parent_id", parent),
                ("tag", tag.isEmpty ? nil : tag.joined(separator: ",")), ("children", noChildren ? "false" : nil),
                ("created_after", try Self.time(createdAfter, "--created-after")),
                ("created_before", try Self.time(createdBefore, "--created-before")),
                ("failed_before", try Self.time(failedBefore, "--failed-before")),
            ]
            var query = "?limit=\(limit)\(failures.query)"
            for case (let name, let value?) in filters { query += "&\(name)=\(value.percentEncoded)" }
            let answer = try await options.client().request(.get, "/api/v1/tasks" + query)
            let showsErrors = status == "failed" || !failures.isEmpty || failedBefore != nil
            TaskPrinting.printList(answer.body, options.output, showsErrors: showsErrors)
            if failures.since != nil, status == nil, options.output == .table {
                Terminal.error("note: --since selects only failed tasks; --created-after selects all")
            }
        }

        private static func time(_ text: String?, _ option: String) throws -> String? {
            guard let text else { return nil }
            guard let time = FailureOptions.time(text, now: WallTime.system()) else {
                throw ValidationError("\(option) is \(text); use an age such as 12h, a date, or an RFC 3339 time")
            }
            return time.rfc3339
        }
    }
}
