import ArgumentParser
import Egress
import JSON

struct RulesCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rules", abstract: "Submit tasks and perform actions when events match.",
        subcommands: [
            List.self, Create.self, Show.self, Change.self, Enable.self, Disable.self, DryRun.self, Remove.self,
        ])
    static let resource = Resource(
        name: "rules",
        columns: [
            ("NAME", "name"), ("ENABLED", "enabled"), ("SOURCE", "source"), ("EVENTS", "events"), ("OWNER", "owner"),
            ("LAST OUTCOME", "last_firing.outcome"), ("ERROR", "last_firing.error"), ("TEAM", "team"),
            ("PAUSED BECAUSE", "paused_reason"), ("DELIVERY", "last_firing.delivery_status"),
        ])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List rules.")
        @OptionGroup var options: ClientOptions

        func run() async throws { try await resource.list(options) }
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Create a rule. It runs with your permissions.")
        @Option(help: ArgumentHelp("The rule as JSON; - for the standard input.", valueName: "json")) var file: String
        @OptionGroup var options: ClientOptions

        func run() async throws {
            resource.print(
                try await options.client().postOnce(resource.path(), JSONValue(members: try InputFile.object(file))),
                options)
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Show a rule.", discussion: Resource.showNote)
        @Argument(help: "The rule's name or ID.") var name: String
        @OptionGroup var options: ClientOptions

        func run() async throws { try await resource.show(name, options) }
    }

    struct Change: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Replace the fields that a file has. You become the rule's owner.")
        @Argument(help: "The rule's name or ID.") var name: String
        @Option(
            help: ArgumentHelp(
                "The fields as JSON, such as the edited output of show -o json; - for the standard input.",
                valueName: "json"))
        var file: String
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let readOnly = ["rule_id", "owner", "paused_reason", "last_firing", "created_at", "updated_at"]
            try await resource.change(
                name, JSONValue(members: try InputFile.object(file).filter { !readOnly.contains($0.key) }), options)
        }
    }

    struct Enable: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Enable a rule.")
        @Argument(help: "The rule's name or ID.") var name: String
        @OptionGroup var options: ClientOptions

        func run() async throws { try await resource.change(name, ["enabled": true], options) }
    }

    struct Disable: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Disable a rule. It does not see the events of that time.")
        @Argument(help: "The rule's name or ID.") var name: String
        @OptionGroup var options: ClientOptions

        func run() async throws { try await resource.change(name, ["enabled": false], options) }
    }

    struct DryRun: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show what a rule would do. Nothing is submitted or sent.",
            discussion: "Without an option, it uses an example event.")
        @Argument(help: "The rule's name or ID.") var name: String
        @Option(help: "The ID of a recent event; amas integrations events lists them.") var event: String?
        @Option(help: "The ID of a task, for a rule on task events.") var task: String?
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let members = ["event_id": event, "task_id": task].compactMapValues { $0.map(JSONValue.string) }
            let client = try options.client()
            TaskPrinting.printJSON(
                try await client.request(.post, resource.path(name) + "/dry-run", body: JSONValue(members: members))
                    .body)
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Delete a rule.")
        @Argument(help: "The rule's name or ID.") var name: String
        @OptionGroup var options: ClientOptions

        func run() async throws { try await resource.remove(name, options) }
    }
}
