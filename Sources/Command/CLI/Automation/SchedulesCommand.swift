import ArgumentParser
import Egress
import JSON

struct SchedulesCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "schedules", abstract: "Submit tasks by cron expression or interval.",
        subcommands: [List.self, Create.self, Show.self, Change.self, Pause.self, Resume.self, Run.self, Remove.self])
    static let resource = Resource(
        name: "schedules",
        columns: [
            ("NAME", "name"), ("ENABLED", "enabled"), ("CRON", "cron"), ("EVERY", "every_seconds"),
            ("ZONE", "timezone"),
            ("NEXT", "next_times.0"), ("FIRED", "counts.fired"), ("LAST TASK", "recent_runs.0.task_id"),
            ("ERROR", "recent_runs.0.error"), ("TEAM", "team"), ("PAUSED BECAUSE", "paused_reason"),
        ])

    struct Definition: ParsableArguments {
        @Option(help: "A cron expression, such as \"0 3 * * mon-fri\".") var cron: String?
        @Option(help: "The IANA time zone of --cron (default: UTC).") var timezone: String?
        @Option(help: .duration("An interval such as 30s, 15m, 6h or 1d.")) var every: TimeSpan?
        @Option(help: "While the previous task is unfinished: skip (default), buffer_one, cancel_other or allow.")
        var overlap: String?
        @Option(help: "After an outage: latest (default), none or all.") var catchUp: String?
        @OptionGroup(title: "Task") var task: NewTask
        @Option(help: ArgumentHelp("The task as JSON, in place of the task options.", valueName: "json")) var file:
            String?

        /// - Parameter old: the task whose fields the options replace.
        func members(onto old: [String: JSONValue] = [:], on client: ClusterClient) async throws -> [String: JSONValue]
        {
            var members = ["cron": cron, "timezone": timezone, "overlap": overlap, "catch_up": catchUp].compactMapValues
            { $0.map(JSONValue.string) }
            members["every_seconds"] = every.map { .integer(Int64($0.wholeSeconds)) }
            var options = try await task.members(on: client, currentType: old["task_type"]?.stringValue)
            members["team"] = options.removeValue(forKey: "team")
            guard file == nil || options.isEmpty else {
                throw ValidationError("--file describes the whole task; leave out the task options")
            }
            if let file { members["task"] = JSONValue(members: try InputFile.object(file)) }
            if !options.isEmpty { members["task"] = JSONValue(members: old.merging(options) { $1 }) }
            return members
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List schedules.")
        @OptionGroup var options: ClientOptions

        func run() async throws { try await resource.list(options) }
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Create a schedule. It runs with your permissions.",
            discussion:
                "Example: amas schedules create nightly --cron \"0 3 * * *\" --timezone Europe/Berlin --type security_scan --target ."
        )
        @Argument(help: "A name for the schedule.") var name: String
        @OptionGroup var definition: Definition
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let client = try options.client()
            var members = try await definition.members(on: client)
            guard members["task"] != nil else { throw ValidationError("describe the task with --type, or with --file") }
            members["name"] = .string(name)
            let created = try await client.postOnce(resource.path(), JSONValue(members: members))
            resource.print(created, options)
            guard options.output == .table else { return }
            Terminal.output(
                (["\nNext times:"] + (created["next_times"]?.arrayValue ?? []).map { "  \(TaskPrinting.plain($0))" })
                    .joined(separator: "\n"))
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show a schedule, with its next five times and recent runs.", discussion: Resource.showNote)
        @Argument(help: "The schedule's name or ID.") var name: String
        @OptionGroup var options: ClientOptions

        func run() async throws { try await resource.show(name, options) }
    }

    struct Change: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Change a schedule. You become its owner.")
        @Argument(help: "The schedule's name or ID.") var name: String
        @OptionGroup var definition: Definition
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let client = try options.client()
            let old = try await client.request(.get, resource.path(name)).body["task"]?.objectValue ?? [:]
            let members = try await definition.members(onto: old, on: client)
            try await resource.change(name, JSONValue(members: members), options)
        }
    }

    struct Pause: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Pause a schedule.")
        @Argument(help: "The schedule's name or ID.") var name: String
        @OptionGroup var options: ClientOptions

        func run() async throws { try await resource.change(name, ["enabled": false], options) }
    }

    struct Resume: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Resume a schedule at its next instant.")
        @Argument(help: "The schedule's name or ID.") var name: String
        @OptionGroup var options: ClientOptions

        func run() async throws { try await resource.change(name, ["enabled": true], options) }
    }

    struct Run: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Submit a schedule's task now.")
        @Argument(help: "The schedule's name or ID.") var name: String
        @OptionGroup var options: ClientOptions

        func run() async throws {
            resource.print(try await options.client().postOnce(resource.path(name) + "/run"), options)
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Delete a schedule.")
        @Argument(help: "The schedule's name or ID.") var name: String
        @OptionGroup var options: ClientOptions

        func run() async throws { try await resource.remove(name, options) }
    }
}
