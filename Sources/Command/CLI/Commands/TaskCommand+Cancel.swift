import APICore
import ArgumentParser
import Egress
import JSON
import Node
import Telemetry

extension TaskCommand {
    struct Cancel: AsyncParsableCommand, TaskIDListArgument {
        static let configuration = CommandConfiguration(
            abstract: "Cancel tasks.",
            discussion: """
                Name the tasks by ID, or select unfinished tasks with --type, --status or --since. A task's descendants \
                are cancelled with it, unless they are detached. A task that cannot be cancelled is reported, the \
                others are still cancelled, and the exit code is 1. One ID prints that task; otherwise, with -o json, \
                the outcome of each task is one line.
                """)
        private static let statuses = ["pending", "assigned", "executing", "waiting_approval"]

        @OptionGroup var options: ClientOptions
        @Argument(help: ArgumentHelp("Task IDs.", valueName: "id")) var ids: [String] = []
        @Option(help: "Only tasks of this type. Repeatable.") var type: [String] = []
        @Option(help: "Only tasks with this status: pending, assigned, executing or waiting_approval. Repeatable.")
        var status: [String] = []
        @Option(
            help: ArgumentHelp(
                "Only tasks created since then: an age such as 30m, 12h or 7d, or an RFC 3339 time.", valueName: "time")
        )
        var since: String?
        @Flag(help: "Print the IDs of the selected tasks, and cancel none.") var dryRun = false

        func validate() throws {
            let selects = !type.isEmpty || !status.isEmpty || since != nil
            if ids.isEmpty, !selects {
                throw ValidationError("give task IDs, or select tasks with --type, --status or --since")
            }
            if !ids.isEmpty, selects {
                throw ValidationError("give either task IDs or options that select tasks, not both")
            }
            if type.contains("") { throw ValidationError("--type must not be empty") }
            if let other = status.first(where: { !Self.statuses.contains($0) }) {
                throw ValidationError("--status is \(other); use one of \(Self.statuses.joined(separator: ", "))")
            }
            if let since, FailureOptions.time(since, now: WallTime.system()) == nil {
                throw ValidationError("--since is \(since); use an age such as 30m, 12h or 7d, or an RFC 3339 time")
            }
        }

        func run() async throws {
            let client = try options.client(waitingFor: "the tasks to be cancelled")
            let selected = try await selectedIDs(client)
            if selected.isEmpty { return Terminal.error("no unfinished task matches") }
            if dryRun {
                for id in ids { _ = try await client.request(.get, "/api/v1/tasks/\(id.percentEncoded)") }
                for id in selected { Terminal.output(id) }
                return
            }
            if ids.count == 1 { return TaskPrinting.print(try await cancel(ids[0], client), options.output) }
            var outcomes = TaskOutcomes(verb: "cancel", participle: "cancelled", output: options.output)
            for id in selected {
                do throws(CommandFailure) {
                    _ = try await cancel(id, client)
                    outcomes.succeed(id)
                } catch {
                    // A selected task may have finished since it was listed, which leaves nothing to cancel.
                    if ids.isEmpty, error.problem == "wrong_state" {
                        outcomes.skip(id, because: error)
                        continue
                    }
                    outcomes.fail(id, with: error)
                    if error.isOutage { break }
                }
            }
            try outcomes.finish(selected: selected.count)
        }

        private func cancel(_ id: String, _ client: ClusterClient) async throws(CommandFailure) -> JSONValue {
            try await client.postWithinRateLimit("/api/v1/tasks/\(id.percentEncoded)/cancel", body: .object([:])).body
        }

        /// The newest first, so that a queued task is cancelled before an older one makes way for it. Children come
        /// last, so that a parent does not react to their cancellation.
        private func selectedIDs(_ client: ClusterClient) async throws(CommandFailure) -> [String] {
            guard ids.isEmpty else { return ids }
            var path = "/api/v1/tasks?detail=summary&limit=500&consistency=strong"
            if let time = since.flatMap({ FailureOptions.time($0, now: WallTime.system()) }) {
                path += "&created_after=\(time.rfc3339.percentEncoded)"
            }
            let wanted = status.isEmpty ? Self.statuses : status
            let typeFilters = type.isEmpty ? [""] : type.map { "&task_type=\($0.percentEncoded)" }
            var tasks: [String: JSONValue] = [:]
            // The way back finds a task that has moved to a status which was already listed.
            for status in wanted + wanted.dropLast().reversed() {
                for filter in typeFilters {
                    let page = try await client.list("\(path)&status=\(status)\(filter)", "tasks")
                    for task in page["tasks"]?.arrayValue ?? [] { tasks[TaskPrinting.plain(task["task_id"])] = task }
                }
            }
            let created: [(time: String, id: String)] = tasks.map { (TaskPrinting.plain($1["created_at"]), $0) }
            let newestFirst = created.sorted { $0 > $1 }.map(\.id)
            let isChild = { (id: String) -> Bool in tasks[id]?["parent_id"]?.stringValue != nil }
            // Among the children, a parent is older than its own children.
            return newestFirst.filter { !isChild($0) } + newestFirst.filter(isChild).reversed()
        }
    }
}
