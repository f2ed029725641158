import ArgumentParser
import Egress
import FoundationEssentials
import JSON
import Node

extension TaskCommand {
    struct Resume: AsyncParsableCommand, TaskIDListArgument {
        static let configuration = CommandConfiguration(
            abstract: "Continue failed tasks from their checkpoints, without repeating finished work.",
            discussion: """
                Name the tasks by ID, or select them with --dead-letters, --error, --group or --since. A task that \
                cannot be resumed is reported, the others are still resumed, and the exit code is 1. With -o json, the \
                outcome of each task is one line.

                A task that has failed with outcome_unknown needs its ID, and --happened or --run-again.

                Selected turns of one conversation are resumed in order, each when the one before has finished. The \
                command gives up on them if it could resume none within --timeout, and can then be repeated.
                """)
        private static let busyDelay = Duration.milliseconds(500)

        @OptionGroup var options: ClientOptions
        @Argument(help: ArgumentHelp("Task IDs.", valueName: "id")) var ids: [String] = []
        @Option(
            help: ArgumentHelp(
                "Discard this checkpoint and the later ones, so that their functions run again.", valueName: "name"))
        var from: String?
        @OptionGroup var settlement: SettlementOptions
        @Option(help: "The step of the named checkpoint, if the plan has several.") var step: String?
        @Option(help: ArgumentHelp("Continue on the workers of this version.", valueName: "version"))
        var workerVersion: String?
        @Option(help: "New total budget for model calls, in US dollars.", transform: Double.dollars)
        var budgetUsd: Double?
        @Option(
            help: ArgumentHelp(
                "Drop this message; amas task messages lists them. If it was received, the checkpoints after it are discarded. Repeatable.",
                valueName: "id"))
        var dropMessage: [String] = []
        @Flag(help: "Only dead letters.") var deadLetters = false
        @OptionGroup var failures: FailureOptions
        @Option(help: "Only selected tasks of this type.") var type: String?
        @Flag(help: "Print the IDs of the selected tasks, and resume none.") var dryRun = false

        func validate() throws {
            let selects = deadLetters || !failures.isEmpty
            if ids.isEmpty, !selects {
                throw ValidationError("give task IDs, or select tasks with --dead-letters, --error, --group or --since")
            }
            if !ids.isEmpty, selects || type != nil {
                throw ValidationError("give either task IDs or options that select tasks, not both")
            }
            if !dropMessage.isEmpty, ids.count != 1 { throw ValidationError("--drop-message needs one task ID") }
            if settlement.json != nil, ids.count != 1 {
                throw ValidationError("--happened and --run-again need one task ID")
            }
            if step != nil, from == nil, settlement.json == nil {
                throw ValidationError("--step needs --from, --happened or --run-again")
            }
        }

        func run() async throws {
            let client = try options.client()
            let selected = try await selectedIDs(client)
            if dryRun {
                for id in selected { Terminal.output(id) }
                if selected.isEmpty { Terminal.error("no failed task matches") }
                return
            }
            var outcomes = TaskOutcomes(verb: "resume", participle: "resumed", output: options.output)
            try await resumeAll(selected, client, recordingIn: &outcomes)
            if outcomes.succeeded > 0 { await warnOfMissingWorkers(client) }
            try outcomes.finish(selected: selected.count)
        }

        /// Repeats the turns that wait for an earlier turn, for as long as some task can be resumed.
        private func resumeAll(
            _ selected: [String], _ client: ClusterClient, recordingIn outcomes: inout TaskOutcomes
        ) async throws {
            var remaining = selected
            var deadline = ContinuousClock.now + client.timeout
            while true {
                var busy: [(id: String, failure: CommandFailure)] = []
                for id in remaining {
                    do throws(CommandFailure) {
                        try await resume(id, client)
                        outcomes.succeed(id)
                        deadline = ContinuousClock.now + client.timeout
                    } catch {
                        if ids.count == 1 { throw error }
                        if error.problem == "task_busy" {
                            busy.append((id, error))
                            continue
                        }
                        outcomes.fail(id, with: error)
                        if error.isOutage { return }
                    }
                }
                guard !busy.isEmpty, ContinuousClock.now < deadline else {
                    for (id, failure) in busy { outcomes.fail(id, with: failure) }
                    return
                }
                remaining = busy.map(\.id)
                try await Task.sleep(for: Self.busyDelay)
            }
        }

        /// Silent for a caller who may not list the workers.
        private func warnOfMissingWorkers(_ client: ClusterClient) async {
            guard let workerVersion, let list = try? await client.list("/api/v1/workers?limit=500", "workers"),
                !(list["workers"]?.arrayValue ?? []).contains(where: { $0["version"]?.stringValue == workerVersion })
            else { return }
            Terminal.error("warning: no worker has version \(workerVersion); start one, or use amas task move")
        }

        /// The whole selection is read first, because resuming a task removes it from the lists.
        private func selectedIDs(_ client: ClusterClient) async throws(CommandFailure) -> [String] {
            guard ids.isEmpty else { return ids }
            var path = "/api/v1/tasks?status=failed&detail=summary&limit=500\(failures.query)"
            if let type { path += "&task_type=\(type.percentEncoded)" }
            guard deadLetters else { return try await Self.oldestFirst(path, "tasks", client) }
            let letters = try await Self.oldestFirst("\(DeadLettersCommand.path)?limit=500", "dead_letters", client)
            if failures.isEmpty, type == nil { return letters }
            let matching = Set(try await Self.oldestFirst(path, "tasks", client))
            return letters.filter { matching.contains($0) }
        }

        private static func oldestFirst(
            _ path: String, _ name: String, _ client: ClusterClient
        ) async throws(CommandFailure) -> [String] {
            let list = try await client.list(path, name)
            if list["partial"]?.boolValue == true {
                Terminal.error("PostgreSQL is unavailable: only recent tasks are selected")
            }
            return (list[name]?.arrayValue ?? []).reversed().map { TaskPrinting.plain($0["task_id"]) }
        }

        private func resume(_ id: String, _ client: ClusterClient) async throws(CommandFailure) {
            var body: [String: JSONValue] = [:]
            if let budgetUsd { body["budget_usd"] = .number(budgetUsd) }
            if !dropMessage.isEmpty { body["drop_messages"] = .array(dropMessage.map(JSONValue.string)) }
            if let from { body["from"] = .string(from) }
            if let settle = settlement.json { body["settle"] = settle }
            if let step { body["step"] = .string(step) }
            if let workerVersion { body["version"] = .string(workerVersion) }
            var headers = [HTTPHeader("idempotency-key", UUID().uuidString)]
            if ids.isEmpty { headers.append(HTTPHeader("prefer", "in-order")) }
            _ = try await client.postWithinRateLimit(
                "/api/v1/tasks/\(id.percentEncoded)/resume", body: JSONValue(members: body), headers: headers)
        }
    }
}
