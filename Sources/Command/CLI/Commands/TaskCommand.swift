import ArgumentParser
import Egress
import FoundationEssentials
import JSON
import Node

struct TaskCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "task", abstract: "Submit tasks and follow them.",
        subcommands: [
            Submit.self, Batch.self, Get.self, WorkerData.self, Watch.self, Explain.self, Logs.self, List.self,
            Errors.self, Resume.self, Execute.self, Approve.self, Reject.self, Cancel.self, Delete.self, Feedback.self,
            Findings.self, Stream.self, Send.self, Messages.self, Children.self, Move.self, Export.self, Files.self,
        ])

    struct Execute: AsyncParsableCommand, TaskIDArgument {
        static let configuration = CommandConfiguration(
            abstract: "Start a task that was submitted with --hold, or rerun a finished task from the start.",
            discussion: """
                A rerun has no checkpoints and new idempotency keys, so it repeats the task's effects. To continue a \
                failed task without repeating them, use amas task resume.
                """)
        @OptionGroup var options: ClientOptions
        @Argument(help: "Task ID.") var id: String

        func run() async throws {
            let answer = try await options.client().request(
                .post, "/api/v1/tasks/\(id.percentEncoded)/execute", body: .object([:]),
                headers: [HTTPHeader("idempotency-key", UUID().uuidString)])
            TaskPrinting.print(answer.body, options.output)
        }
    }

    struct Get: AsyncParsableCommand, TaskIDArgument {
        static let configuration = CommandConfiguration(abstract: "Print a task with its result.")
        @OptionGroup var options: ClientOptions
        @Argument(help: "Task ID.") var id: String
        @Option(
            help: ArgumentHelp(
                "Write the task's artifacts and its result's files to this directory. Existing files are not overwritten.",
                valueName: "dir"))
        var artifacts: String?

        func run() async throws {
            let client = try options.client()
            let task = try await client.request(.get, "/api/v1/tasks/\(id.percentEncoded)").body
            await TaskReport(task: task, client: client).print(options.output)
            guard let artifacts else { return }
            let data = try await client.resultData(of: task)
            let generated = TaskArtifacts(task)
            // Writing no documents fails, which is right only if there are no files either.
            if !generated.documents.isEmpty || FileReference.all(in: data).isEmpty {
                for path in try generated.write(to: artifacts) { Terminal.error("wrote \(path)") }
            }
            var files = ResultFiles(directory: artifacts)
            try await files.collect(from: data, on: client)
        }
    }

    struct Watch: AsyncParsableCommand, TaskIDArgument {
        static let configuration = CommandConfiguration(
            abstract: "Follow a task until it finishes, then print it.",
            discussion: """
                Events are printed to standard error as they arrive, each once, with failover between endpoints. \
                --timeout limits the total wait. With -o json, each event is one line on standard output, and the task \
                is the last line. Exit code 1 if the task failed or was cancelled, 5 on timeout.
                """)
        @OptionGroup var options: ClientOptions
        @Argument(help: "Task ID.") var id: String

        func run() async throws {
            let client = try options.client()
            let following = TaskFollowing(client: client, taskID: id, printsEvents: options.output == .json)
            let task = try await following.run()
            await TaskReport(task: task, client: client).print(options.output)
            try TaskPrinting.checkSuccess(task)
        }
    }

    struct Approve: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Approve a step that is awaiting approval, so that it can start.")
        @OptionGroup var decision: Decision
        @Option(
            help: "For a request for a higher budget: the new total in US dollars (default: as requested).",
            transform: Double.dollars)
        var budgetUsd: Double?
        func run() async throws { try await decision.send("approve", budget: budgetUsd) }
    }

    struct Reject: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Reject a step that is awaiting approval, so that it fails.")
        @OptionGroup var decision: Decision
        func run() async throws { try await decision.send("reject") }
    }

    /// What a person says about one step.
    struct Decision: ParsableArguments {
        @Argument(help: "Task ID.") var id: String
        @Option(help: "Step ID. Optional if only one step is awaiting approval.") var step: String?
        @Option(help: "Reason, visible to other users.") var reason: String?
        @Option(help: "The request to decide. Required if several are open.") var request: String?
        @Flag(help: "If no step awaits approval yet, wait for one, up to --timeout.") var wait = false
        @OptionGroup var options: ClientOptions

        private func awaitRequest(of id: String) async throws {
            let client = try options.client(waitingFor: "a step to request approval")
            let approvals = AwaitedApprovals(client: client, taskID: id)
            let deadline = ContinuousClock.now + client.timeout
            while ContinuousClock.now < deadline {
                let progress = try await client.request(.get, "/api/v1/tasks/\(id.percentEncoded)/progress").body
                let isAwaited = (progress["steps"]?.arrayValue ?? []).contains {
                    $0["approval"]?["state"] == "awaited" && (step == nil || $0["id"]?.stringValue == step)
                }
                if isAwaited || TaskFollowing.hasEnded(progress) { return }
                approvals.noteMissingWorker(in: progress)
                try await Task.sleep(for: .milliseconds(200))
            }
            throw CommandFailure(code: .timeout, message: "no step has requested approval within \(options.timeout) s")
        }

        func send(_ word: String, budget: Double? = nil) async throws {
            let id = try await options.taskID(id)
            if wait { try await awaitRequest(of: id) }
            var body: [String: JSONValue] = [:]
            if let step { body["step"] = .string(step) }
            if let budget { body["budget_usd"] = .number(budget) }
            if let request { body["request"] = .string(request) }
            if let reason { body["reason"] = .string(reason) }
            let answer = try await options.client().request(
                .post, "/api/v1/tasks/\(id.percentEncoded)/\(word)", body: JSONValue(members: body))
            TaskPrinting.print(answer.body, options.output)
            guard options.output == .table else { return }
            Terminal.error(
                "\(word == "approve" ? "Approved" : "Rejected"). Follow the task with: amas task watch \(id)")
        }
    }
}
