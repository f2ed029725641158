import ArgumentParser
import Egress
import FoundationEssentials
import Glibc
import JSON
import Node
import Threads

struct ChatCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "chat", abstract: "Chat with a conversation agent.",
        discussion: """
            Sends each line of standard input as a message. Prints what the turn emits, and its result unless it has \
            emitted text. With -o json, prints each finished turn as one line. Ctrl-D ends the chat; Ctrl-C also \
            leaves a running turn to finish. The exit code is 1 if a turn failed or was cancelled.
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var owner: ConversationOwner
    @Argument(help: "Agent ID.") var agent: String
    @Argument(help: "The conversation's key (default: a new one).") var key: String?

    func run() async throws {
        let client = try options.client()
        let key = key ?? "chat:\(UUID().uuidString.lowercased())"
        if self.key == nil { Terminal.error("the key of this conversation is \(key)") }
        let input = BlockingThreads(name: "amas-input", threads: 1, waiting: 1)
        var unfinished = 0
        while let line = await input.run(Self.readMessage) {
            guard !line.allSatisfy(\.isWhitespace) else { continue }
            let turn = try await client.request(
                .post, owner.path(agent: agent, key: key, suffix: "/messages"), body: ["value": .string(line)],
                headers: [HTTPHeader("idempotency-key", UUID().uuidString)])
            if try await !printReply(of: TaskPrinting.plain(turn.body["task_id"]), client) { unfinished += 1 }
        }
        guard unfinished == 0 else {
            throw CommandFailure(code: .failed, message: "\(unfinished) of the turns did not complete")
        }
    }

    private static func readMessage() -> String? {
        Terminal.endWaitingNote()
        if isatty(STDIN_FILENO) == 1 { Terminal.write("> ", to: STDERR_FILENO) }
        return readLine()
    }

    /// Returns whether the turn has completed.
    private func printReply(of id: String, _ client: ClusterClient) async throws -> Bool {
        var following = StreamFollowing(client: client, taskID: id, options: options)
        following.printing = options.output == .json ? .never : .live
        guard let end = try await following.run() else { throw ExitCode.success }
        let path = "/api/v1/tasks/\(id.percentEncoded)"
        let task = try await client.request(.get, "\(path)?consistency=strong").body
        let isCompleted = task["status"] == "completed"
        if options.output == .json {
            Terminal.output(Terminal.printable(json: task.written()))
        } else if !isCompleted {
            let failure = task["status"] == "failed" ? ": \(TaskPrinting.words(ofFailure: task["error_details"]))" : ""
            Terminal.error("[\(id) \(TaskPrinting.plain(task["status"]))\(failure)]")
        } else if !end.hasText {
            var bytes: [UInt8] = []
            try await client.download("\(path)/data?consistency=strong") { bytes += $0 }
            Terminal.output(JSONValue.read(bytes)?.stringValue ?? Terminal.printable(json: bytes))
        }
        return isCompleted
    }
}
