import ArgumentParser
import Egress
import JSON
import Node

struct ConversationsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "conversations", abstract: "List, read, message, repair and delete conversations.",
        subcommands: [
            List.self, Get.self, History.self, Send.self, Retry.self, Replace.self, Token.self, RevokeTokens.self,
            Delete.self, AcceptLoss.self,
        ],
        defaultSubcommand: List.self)

    struct Name: ParsableArguments {
        @OptionGroup var owner: ConversationOwner
        @Argument(help: "Agent ID.") var agent: String
        @Argument(help: "The conversation's key.") var key: String

        func path(_ suffix: String = "", query: [String] = []) -> String {
            owner.path(agent: agent, key: key, suffix: suffix, query: query)
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List the conversations that you may use.")
        @OptionGroup var options: ClientOptions
        @Option(help: "Only those of this agent.") var agent: String?
        @Option(help: "Only those with exactly this key.") var key: String?
        @Option(help: ArgumentHelp("Only those of this customer.", valueName: "id")) var customer: String?
        @Option(help: "Only those of this team.") var team: String?
        @Option(help: "Only those of this user.") var user: String?
        @Option(help: "Only those with this status: failed or waiting_approval.") var status: String?

        func run() async throws {
            let filters = [
                ("agent", agent), ("key", key), ("customer", customer), ("team", team), ("user", user),
                ("status", status),
            ]
            let query = filters.compactMap { name, value in value.map { "\(name)=\($0.percentEncoded)" } }
            let path = "/api/v1/conversations" + (query.isEmpty ? "" : "?\(query.joined(separator: "&"))")
            let list = try await options.client().list(path, "conversations", summing: "unreadable")
            if let omitted = list["unreadable"]?.integerValue, omitted > 0 {
                Terminal.error("not listed, because they cannot be decrypted: \(omitted); see amas keyring list")
            }
            guard options.output == .table else { return TaskPrinting.printJSON(list) }
            let rows = (list["conversations"]?.arrayValue ?? []).map { conversation -> [String] in
                let fields = ["agent", "key", "user", "team", "turns", "updated_at"]
                let state = conversation["state_lost"] == true ? "may be outdated" : "current"
                let details = ["status", "customer"].map { TaskPrinting.plain(conversation[$0]) }
                return fields.map { TaskPrinting.plain(conversation[$0]) } + [state] + details
            }
            let header = ["AGENT", "KEY", "USER", "TEAM", "TURNS", "LAST ACTIVITY", "STATE", "STATUS", "CUSTOMER"]
            Terminal.output(Terminal.table([header] + rows))
        }
    }

    struct Get: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Print a conversation with its state, as JSON.")
        @OptionGroup var options: ClientOptions
        @OptionGroup var name: Name

        func run() async throws {
            TaskPrinting.printJSON(try await options.client().request(.get, name.path()).body)
        }
    }

    struct History: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Print a conversation's history as lines of JSON.")
        @OptionGroup var options: ClientOptions
        @OptionGroup var name: Name

        func run() async throws {
            let client = try options.client()
            var start = 0
            while true {
                let page = try await client.request(.get, name.path("/history", query: ["start=\(start)"])).body
                let items = page["items"]?.arrayValue ?? []
                for item in items { Terminal.output(Terminal.printable(json: item.written())) }
                start += items.count
                guard !items.isEmpty, Double(start) < page["length"]?.numberValue ?? 0 else { return }
            }
        }
    }

    struct Delete: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Erase a conversation with its state, history and turns.",
            discussion: "This cannot be undone. The next message to its key starts an empty conversation.")
        @OptionGroup var options: ClientOptions
        @OptionGroup var name: Name

        func run() async throws {
            _ = try await options.client().request(.delete, name.path())
            Terminal.error("deleted \(name.key)")
        }
    }
}
