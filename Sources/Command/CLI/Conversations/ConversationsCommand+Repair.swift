import ArgumentParser
import Egress
import JSON
import Node

extension ConversationsCommand {
    struct Retry: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Start a new turn with the message of a failed or stopped one, and print it.",
            discussion: "Repeating the command with the same task ID starts no further turn.")
        @OptionGroup var options: ClientOptions
        @OptionGroup var name: Name
        @Argument(help: "The turn's task ID (default: the newest turn).") var taskId: String?

        func run() async throws {
            let client = try options.client()
            // With the ID, a request that is repeated on another node starts no second turn.
            let id = if let taskId { try await options.taskID(taskId) } else { try await newestTurn(on: client) }
            let turn = try await client.request(.post, name.path("/retry"), body: ["task_id": .string(id)])
            TaskPrinting.print(turn.body, options.output)
        }

        private func newestTurn(on client: ClusterClient) async throws(CommandFailure) -> String {
            let page = try await client.request(.get, name.path("/turns", query: ["limit=1"])).body
            guard let id = page["turns"]?.arrayValue?.first?["task_id"]?.stringValue else {
                throw CommandFailure(code: .failed, message: "the conversation \(name.key) has no turn")
            }
            return id
        }
    }

    struct Replace: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Set a conversation's state or replace its history, between turns.",
            discussion: """
                The history is a JSON array of its items, or lines of JSON as amas conversations history prints them. \
                The command fails if the conversation has changed since you read the revision.
                """)
        @OptionGroup var options: ClientOptions
        @OptionGroup var name: Name
        @Option(help: "The revision that amas conversations get has printed.") var revision: String
        @Option(help: ArgumentHelp("JSON file with the new state; - for standard input.", valueName: "file"))
        var state: String?
        @Option(help: ArgumentHelp("File with the new history; - for standard input.", valueName: "file"))
        var history: String?

        func validate() throws {
            guard state != nil || history != nil else { throw ValidationError("give --state, --history or both") }
            guard state != "-" || history != "-" else {
                throw ValidationError("only one of --state and --history can be read from standard input")
            }
        }

        func run() async throws {
            let newState = try state.map(Self.state(in:))
            let newHistory = try history.map(Self.history(in:))
            if let newHistory { try await refuseAmbiguous(newHistory) }
            // The files' own bytes keep large numbers and the order of members.
            let body = JSONWriter.document { writer in
                writer.object { writer in
                    writer.field("revision", revision)
                    if let newState { writer.field("state", raw: newState) }
                    if let newHistory { writer.field("history", raw: newHistory) }
                }
            }
            let conversation = try await options.client().request(.patch, name.path(), json: body).body
            guard options.output == .table else { return TaskPrinting.printJSON(conversation) }
            Terminal.output("changed \(name.key); its revision is \(TaskPrinting.plain(conversation["revision"]))")
        }

        /// A history of one array is printed as a line that would be read as a history of that array's elements.
        private func refuseAmbiguous(_ newHistory: [UInt8]) async throws {
            let page = try await options.client().request(.get, name.path("/history", query: ["limit=2"])).body
            guard let items = page["items"]?.arrayValue, items.count == 1, items[0] != [],
                items[0] == JSONValue.read(newHistory)
            else { return }
            throw ValidationError("--history: this array is the history's only item; put it inside another array")
        }

        private static func state(in path: String) throws -> [UInt8] {
            let json = Array(try InputFile.text(path).utf8)
            guard JSONValue.read(json) != nil else { throw ValidationError("--state: \(path) is not JSON") }
            return json
        }

        private static func history(in path: String) throws -> [UInt8] {
            let content = Array(try InputFile.text(path).utf8)
            if let whole = JSONValue.read(content) {
                return whole.arrayValue == nil ? array(of: [content[...]]) : content
            }
            var items: [ArraySlice<UInt8>] = []
            let lines = content.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
            for (index, line) in lines.enumerated() where line.contains(where: { $0 > UInt8(ascii: " ") }) {
                guard JSONValue.read(Array(line)) != nil else {
                    throw ValidationError("--history: line \(index + 1) of \(path) is not JSON")
                }
                items.append(line)
            }
            // The empty output of a command that has failed must not clear the history.
            guard !items.isEmpty else { throw ValidationError("--history: \(path) is empty; [] clears the history") }
            return array(of: items)
        }

        private static func array(of items: [ArraySlice<UInt8>]) -> [UInt8] {
            JSONWriter.document { writer in writer.array(of: items) { $0.raw($1) } }
        }
    }
}
