import ArgumentParser
import Egress
import JSON
import Node

extension ConversationsCommand {
    private static let tokensPath = "/api/v1/auth/conversation-tokens"

    struct Token: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print a new token with which a web page uses one conversation.")
        @OptionGroup var options: ClientOptions
        @OptionGroup var name: Name
        @OptionGroup var customer: CustomerOption
        @Flag(help: "Let it offer messages to the running turn, with if_busy steer.") var steer = false
        @Option(help: "Its lifetime (default: 3600).") var seconds: Int64?
        @Option(help: "What its turns and their children may cost in sum (default: 1).") var budgetUsd: Double?
        @Option(help: "Messages in sum (default: 200).") var messages: Int64?
        @Option(help: "Messages per minute (default: 20).") var messagesPerMinute: Int64?
        @Option(help: "The size of one message (default: 16384).") var messageBytes: Int64?
        @Option(help: "Turns that are running or queued (default: 4).") var queuedTurns: Int64?
        @Option(help: "Open responses on each node (default: 8).") var connections: Int64?
        @Option(help: "Files that it may upload, in sum (default: 0, no uploads).") var fileMegabytes: Int64?

        func run() async throws {
            let counts = [
                "seconds": seconds, "messages": messages, "messages_per_minute": messagesPerMinute,
                "message_bytes": messageBytes, "queued_turns": queuedTurns, "connections": connections,
                "file_megabytes": fileMegabytes,
            ]
            var fields = name.fields
            for (field, count) in counts { fields[field] = count.map { .integer($0) } }
            fields["budget_usd"] = budgetUsd.map { .number($0) }
            fields["customer"] = customer.id.map(JSONValue.string)
            if steer { fields["steer"] = true }
            let created = try await options.client().request(.post, tokensPath, body: JSONValue(members: fields)).body
            guard options.output == .table else { return TaskPrinting.printJSON(created) }
            Terminal.output(TaskPrinting.plain(created["token"]))
        }
    }

    struct RevokeTokens: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Revoke all tokens of a conversation.")
        @OptionGroup var options: ClientOptions
        @OptionGroup var name: Name

        func run() async throws {
            _ = try await options.client().request(.post, "\(tokensPath)/revoke", body: JSONValue(members: name.fields))
            Terminal.error("revoked the tokens of \(name.key)")
        }
    }
}

extension ConversationsCommand.Name {
    fileprivate var fields: [String: JSONValue] {
        let texts: [String: String?] = ["agent": agent, "key": key, "team": owner.team, "user": owner.user]
        return texts.compactMapValues { $0.map { .string($0) } }
    }
}
