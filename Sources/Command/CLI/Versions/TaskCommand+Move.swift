import ArgumentParser
import Egress
import JSON
import Node

extension TaskCommand {
    struct Move: AsyncParsableCommand, TaskIDListArgument {
        static let configuration = CommandConfiguration(
            abstract: "Move unfinished tasks to the workers of another version.",
            discussion: """
                Name the tasks by ID, or select a whole version with --queue and --from. A worker of the new version \
                first replays each task without running its checkpoints. A task whose replay diverges or fails is \
                refused and keeps its version; the others are still moved. With -o json, the outcome of each task is \
                one line: moved, movable, unchanged, finished, refused or busy.

                Exit code 1 if a task was refused, or else 5 if one is still busy, so that repeating the command may help.
                """)
        private static let unfinished = ["pending", "assigned", "executing", "waiting_approval", "cancelling"]
        private static let retryDelay = Duration.milliseconds(500)

        @OptionGroup var options: ClientOptions
        @Argument(help: ArgumentHelp("Task IDs.", valueName: "id")) var ids: [String] = []
        @Option(help: ArgumentHelp("The version to move to.", valueName: "version")) var to: String
        @Option(help: "The queue of --from or --unversioned.") var queue: String?
        @Option(help: ArgumentHelp("Move all unfinished tasks of this version.", valueName: "version"))
        var from: String?
        @Flag(help: "Move all unfinished tasks that have started without a version.") var unversioned = false
        @Option(help: "Move only this step of a plan.") var step: String?
        @Flag(help: "Report which tasks can be moved, and move none.") var dryRun = false
        @Flag(help: "Move without the dry replay.") var force = false
        @Option(help: "How many tasks to move at a time (1 to 64).") var parallel = 8
        @Option(help: .duration("How long to repeat the tasks that a worker is running."))
        var wait = TimeSpan(seconds: 30)

        func validate() throws {
            if unversioned, from != nil { throw ValidationError("give only one of --from and --unversioned") }
            let selects = unversioned || from != nil
            guard ids.isEmpty ? queue != nil && selects : queue == nil && !selects else {
                throw ValidationError("give either task IDs, or both --queue and --from (or --unversioned)")
            }
            if queue == "" || from == "" { throw ValidationError("--queue and --from must not be empty") }
            if from == to { throw ValidationError("--from and --to are both \(to)") }
            if force, dryRun { throw ValidationError("--force skips the check that --dry-run reports; give only one") }
            guard (1...64).contains(parallel) else { throw ValidationError("--parallel must be from 1 to 64") }
        }

        func run() async throws {
            let client = try options.client(waitingFor: "the tasks to move")
            try await checkVersions(client)
            let mover = TaskMover(
                client: client, version: to, step: step, isForced: force, isDryRun: dryRun, queue: queue,
                fromVersion: from)
            var reports = try await move(selectedIDs(client), with: mover)
            let deadline = ContinuousClock.now + .seconds(wait.seconds)
            repeat {
                // A task that changes its status can be missed by a list, and children start on the old version.
                let added = try await selectedIDs(client).subtracting(reports.keys)
                let busy = reports.values.filter { $0.outcome == .busy }.map(\.id)
                if added.isEmpty, busy.isEmpty { break }
                try await Task.sleep(for: Self.retryDelay)
                reports.merge(try await move(added.union(busy), with: mover)) { _, latest in latest }
            } while ContinuousClock.now < deadline
            try finish(reports.values.sorted { $0.id < $1.id })
        }

        /// Reports a mistyped queue or target once, instead of for no task or for each.
        private func checkVersions(_ client: ClusterClient) async throws(CommandFailure) {
            guard let queue else { return }
            let versions: [JSONValue]
            do throws(CommandFailure) {
                let path = "/api/v1/queues/\(queue.percentEncoded)/versions"
                versions = try await client.request(.get, path).body["versions"]?.arrayValue ?? []
            } catch {
                // Moving one's own tasks does not need the right to read queues.
                if error.code == .access { return }
                throw error
            }
            let target = versions.first { $0["version"]?.stringValue == to }
            guard force || (target?["workers"]?.integerValue ?? 0) > 0 else {
                throw CommandFailure(
                    code: .failed,
                    message: "\(queue) has no worker with version \(to); see amas queues versions \(queue.shellQuoted)")
            }
            let source = versions.first { $0["version"]?.stringValue == from }
            if !dryRun, (source?["percent"]?.integerValue ?? 0) > 0 {
                Terminal.error("note: the old version still gets new steps; see amas queues deploy")
            }
        }

        private func selectedIDs(_ client: ClusterClient) async throws(CommandFailure) -> Set<String> {
            guard let queue else { return Set(ids) }
            let filter = "queue=\(queue.percentEncoded)" + (from.map { "&version=\($0.percentEncoded)" } ?? "")
            var selected: Set<String> = []
            for status in Self.unfinished {
                let list = try await client.list(
                    "/api/v1/tasks?\(filter)&status=\(status)&detail=summary&limit=500", "tasks")
                let tasks = (list["tasks"]?.arrayValue ?? []).filter { !unversioned || Self.mayHaveUnversionedStep($0) }
                selected.formUnion(tasks.compactMap { $0["task_id"]?.stringValue })
            }
            return selected
        }

        /// A task shows only one version, so the server decides about the steps of a plan.
        private static func mayHaveUnversionedStep(_ task: JSONValue) -> Bool {
            guard task["started_at"]?.stringValue != nil else { return false }
            let isPlan = task["strategy"] == "plan" || (task["assigned_agents"]?.arrayValue ?? []).count > 1
            return isPlan || task["execution_metadata"]?["version"]?.stringValue == nil
        }

        /// Tries each task once, and prints the outcomes that are final.
        private func move(_ selected: Set<String>, with mover: TaskMover) async throws -> [String: TaskMover.Report] {
            try await withThrowingTaskGroup(of: TaskMover.Report.self) { group in
                var remaining = selected.sorted().makeIterator()
                for _ in 0..<parallel {
                    if let id = remaining.next() { group.addTask { await mover.move(id) } }
                }
                var reports: [String: TaskMover.Report] = [:]
                var outage: CommandFailure?
                while let report = try await group.next() {
                    reports[report.id] = report
                    if report.outcome != .busy { print(report) }
                    // Each further task would wait for the same unavailable cluster.
                    if report.failure?.code == .noQuorum { outage = report.failure }
                    if outage == nil, let id = remaining.next() { group.addTask { await mover.move(id) } }
                }
                if let outage { throw outage }
                return reports
            }
        }

        private func finish(_ reports: [TaskMover.Report]) throws(CommandFailure) {
            guard !reports.isEmpty else { return Terminal.error("no unfinished task has that queue and version") }
            let groups = Dictionary(grouping: reports, by: \.outcome)
            for report in groups[.busy] ?? [] { print(report) }
            let summary = TaskMover.Outcome.allCases.compactMap { outcome in
                groups[outcome].map { "\($0.count) \(outcome.rawValue)" }
            }.joined(separator: ", ")
            let codes = Set((groups[.refused] ?? []).compactMap { $0.failure?.code })
            if let code = codes.first {
                throw CommandFailure(code: codes.count == 1 ? code : .failed, message: summary)
            }
            if groups[.busy] != nil {
                throw CommandFailure(code: .timeout, message: "\(summary); repeat the command, or raise --wait")
            }
            if ids.count != 1 { Terminal.error(summary) }
        }

        private func print(_ report: TaskMover.Report) {
            let outcome = report.outcome.rawValue
            if options.output == .json {
                var line: [String: JSONValue] = ["task_id": .string(report.id), "outcome": .string(outcome)]
                if let failure = report.failure { line["error"] = .string(failure.message) }
                TaskPrinting.printJSON(JSONValue(members: line))
            } else if let failure = report.failure {
                let reason = failure.message.split(whereSeparator: \.isNewline).joined(separator: " ")
                Terminal.error("\(outcome) \(report.id): \(reason)")
            } else {
                Terminal.output("\(outcome) \(report.id)")
            }
        }
    }
}
