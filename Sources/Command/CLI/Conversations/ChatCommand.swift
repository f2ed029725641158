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

            Attachments go with the first message. The files that a turn emits or returns are listed, or saved with \
            --artifacts.
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var owner: ConversationOwner
    @Argument(help: "Agent ID.") var agent: String
    @Argument(help: "The conversation's key (default: a new one).") var key: String?
    @OptionGroup var customer: CustomerOption
    @OptionGroup var attachments: AttachmentOptions
    @Option(help: ArgumentHelp("Write the files of the replies to this directory.", valueName: "dir"))
    var artifacts: String?

    func run() async throws {
        let client = try options.client()
        let key = key ?? "chat:\(UUID().uuidString.lowercased())"
        if self.key == nil { Terminal.error("the key of this conversation is \(key)") }
        let input = BlockingThreads(name: "amas-input", threads: 1, waiting: 1)
        var unfinished = 0
        var unsent = try await attachments.upload(to: client, for: customer.label()) { query in
            owner.path(agent: agent, key: key, suffix: "/files", query: query)
        }
        var files = ResultFiles(directory: artifacts)
        var hasUnsavedFiles = false
        while let line = await input.run(Self.readMessage) {
            guard !line.allSatisfy(\.isWhitespace) else { continue }
            var message: [String: JSONValue] = ["value": .string(line)]
            message["files"] = unsent
            message["customer"] = customer.id.map(JSONValue.string)
            var headers = [HTTPHeader("idempotency-key", UUID().uuidString)]
            if unsent != nil { headers += attachments.headers }
            unsent = nil
            let turn = try await client.request(
                .post, owner.path(agent: agent, key: key, suffix: "/messages"), body: JSONValue(members: message),
                headers: headers)
            let reply = try await printReply(of: TaskPrinting.plain(turn.body["task_id"]), client)
            if !reply.isCompleted { unfinished += 1 }
            do {
                try await files.collect(from: reply.values, on: client)
            } catch let failure as CommandFailure {
                Terminal.error("[\(failure.message)]")
                hasUnsavedFiles = true
            }
        }
        if unsent != nil { Terminal.error("note: the attachments were not sent, because there was no message") }
        guard unfinished == 0 else {
            throw CommandFailure(code: .failed, message: "\(unfinished) of the turns did not complete")
        }
        guard !hasUnsavedFiles else { throw CommandFailure(code: .failed, message: "some files were not saved") }
    }

    private static func readMessage() -> String? {
        Terminal.endWaitingNote()
        if isatty(STDIN_FILENO) == 1 { Terminal.write("> ", to: STDERR_FILENO) }
        return readLine()
    }

    /// Returns whether the turn has completed, and the values in which its files are.
    private func printReply(
        of id: String, _ client: ClusterClient
    ) async throws -> (isCompleted: Bool, values: [JSONValue]) {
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
        let data = try await client.resultData(of: task)
        return (isCompleted, end.fileValues + data)
    }
}
