import ArgumentParser
import Egress
import JSON
import Node

struct IntegrationsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "integrations", abstract: "Connect GitHub, Slack, n8n, Notion, Jira and Salesforce.",
        subcommands: [
            List.self, Describe.self, Create.self, Show.self, Change.self, Remove.self, Test.self, Trigger.self,
            Events.self,
            Handshake.self,
        ])
    static let resource = Resource(
        name: "integrations",
        columns: [
            ("NAME", "name"), ("PLATFORM", "platform"), ("STATUS", "status"), ("PENDING", "pending_deliveries"),
            ("ID", "integration_id"),
        ])

    struct Settings: ParsableArguments {
        @Option(help: ArgumentHelp("A setting. Repeatable. NAME= removes it.", valueName: "name=value")) var config:
            [String] = []
        @Option(
            help: ArgumentHelp(
                "A credential from a file. Repeatable. NAME alone prompts for it.", valueName: "name=@file"))
        var credential: [String] = []

        func members(for platform: String, _ client: ClusterClient) async throws -> [String: JSONValue] {
            var members = [
                "config": try PlatformFields.values(
                    config, of: try await PlatformFields.platform(platform, client)["config"])
            ]
            if !credential.isEmpty { members["credentials"] = try PlatformFields.credentials(credential) }
            return members
        }
    }

    static func platform(of name: String, _ client: ClusterClient) async throws -> String {
        TaskPrinting.plain(try await client.request(.get, resource.path(name)).body["platform"])
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List integrations.")
        @OptionGroup var options: ClientOptions

        func run() async throws { try await resource.list(options) }
    }

    struct Describe: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show a platform's settings, credentials, actions and events.")
        @Argument(help: "github, slack, n8n, notion, jira or salesforce.") var platform: String
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let found = try await PlatformFields.platform(platform, try options.client())
            if options.output == .table {
                Terminal.output(PlatformFields.describe(found))
            } else {
                TaskPrinting.printJSON(found)
            }
        }
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Connect an account on a platform.",
            discussion:
                "Example: amas integrations create team --platform slack --config channel=C0123 --credential token=@token.txt"
        )
        @Argument(help: "A name for the integration.") var name: String
        @Option(help: "github, slack, n8n, notion, jira or salesforce.") var platform: String
        @OptionGroup var settings: Settings
        @OptionGroup var options: ClientOptions
        @OptionGroup var team: TeamOption

        func run() async throws {
            let client = try options.client()
            var members = try await settings.members(for: platform, client)
            (members["name"], members["platform"]) = (.string(name), .string(platform.lowercased()))
            team.add(to: &members)
            let created = try await client.postOnce(resource.path(), JSONValue(members: members))
            resource.print(created, options)
            guard options.output == .table else { return }
            let url = TaskPrinting.plain(created["webhook_url"])
            Terminal.output("\nWebhook URL: \(url.hasPrefix("/") ? (options.urlsOrLogin.first ?? "") + url : url)")
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show an integration, without its credentials.", discussion: Resource.showNote)
        @Argument(help: "The integration's name or ID.") var name: String
        @OptionGroup var options: ClientOptions

        func run() async throws { try await resource.show(name, options) }
    }

    struct Change: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Change settings or credentials.", discussion: "Changing an address needs all credentials again.")
        @Argument(help: "The integration's name or ID.") var name: String
        @OptionGroup var settings: Settings
        @Option(help: "A new name.") var rename: String?
        @Flag(inversion: .prefixedEnableDisable, help: "While it is disabled, its deliveries and events wait.")
        var deliveries: Bool?
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let client = try options.client()
            var members = try await settings.members(for: try await platform(of: name, client), client)
            (members["name"], members["enabled"]) = (rename.map(JSONValue.string), deliveries.map(JSONValue.bool))
            try await resource.change(name, JSONValue(members: members), options)
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Delete an integration and its credentials.")
        @Argument(help: "The integration's name or ID.") var name: String
        @OptionGroup var options: ClientOptions

        func run() async throws { try await resource.remove(name, options) }
    }

    struct Test: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Call the platform with the credentials, without changing anything.")
        @Argument(help: "The integration's name or ID.") var name: String
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let result = try await options.client().request(
                .post, resource.path(name) + "/test", patience: .seconds(options.timeout)
            ).body
            if options.output == .json { TaskPrinting.printJSON(result) }
            guard result["ok"] == true else {
                throw CommandFailure(code: .failed, message: TaskPrinting.plain(result["error"]))
            }
            if options.output == .table {
                Terminal.output("ok \(String(decoding: (result["details"] ?? [:]).written(), as: UTF8.self))")
            }
        }
    }

    struct Trigger: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Perform an action, and wait for its outcome.",
            discussion: "Example: amas integrations trigger team custom_message --parameter text=Hello")
        @Argument(help: "The integration's name or ID.") var name: String
        @Argument(help: "The action; amas integrations describe lists them.") var action: String
        @Option(
            name: .shortAndLong,
            help: ArgumentHelp("A parameter. Repeatable. NAME=@FILE reads a file.", valueName: "name=value"))
        var parameter: [String] = []
        @Option(help: "A later trigger of this action with the same key returns the first delivery.") var dedupeKey:
            String?
        @Flag(help: "Return once the delivery is committed.") var noWait: Bool = false
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let client = try options.client()
            let actions = try await PlatformFields.platform(try await platform(of: name, client), client)["actions"]?
                .arrayValue
            let fields = actions?.first { $0["name"]?.stringValue == action }?["parameters"]
            var members: [String: JSONValue] = [
                "action": .string(action), "parameters": try PlatformFields.values(parameter, of: fields),
            ]
            members["dedupe_key"] = dedupeKey.map(JSONValue.string)
            let delivery = try await client.postOnce(resource.path(name) + "/trigger", JSONValue(members: members))
            guard !noWait else { return DeliveriesCommand.resource.print(delivery, options) }
            try await DeliveriesCommand.follow(delivery, client, options)
        }
    }

    struct Events: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List recent inbound events, and what rules did with them.")
        @Argument(help: "The integration's name or ID, or tasks.") var name: String
        @Option(help: "How many to list.") var limit: Int = 20
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let columns = [
                ("EVENT", "event_id"), ("TYPE", "type"), ("RECEIVED", "received_at"), ("OUTCOME", "firings.0.outcome"),
                ("TASK", "firings.0.task_id"), ("ERROR", "firings.0.error"), ("DELIVERY", "firings.0.delivery_status"),
            ]
            let page = try await options.client().request(.get, resource.path(name) + "/events?limit=\(limit)").body
            Resource(name: "events", columns: columns).print(page: page, options)
        }
    }

    struct Handshake: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Wait for Notion's verification token, and print it once.")
        @Argument(help: "The integration's name or ID.") var name: String
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let (client, end) = (try options.client(), ContinuousClock.now + .seconds(600))
            Terminal.error("Waiting up to 10 minutes. Create the webhook subscription in Notion now.")
            while ContinuousClock.now < end {
                let state = try await client.request(.post, resource.path(name) + "/handshake").body
                if let token = state["verification_token"]?.stringValue { return Terminal.output(token) }
                try await Task.sleep(for: .seconds(3))
            }
            throw CommandFailure(code: .timeout, message: "Notion has sent no verification token")
        }
    }
}
