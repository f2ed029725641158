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
        @Option(help: ArgumentHelp("An interval such as 30s, 15m, 6h or 1d.", valueName: "interval")) var every: String?
        @Option(help: "While the previous task is unfinished: skip (default), buffer_one, cancel_other or allow.")
        var overlap: String?
        @Option(help: "After an outage: latest (default), none or all.") var catchUp: String?
        @OptionGroup(title: "Task") var task: NewTask
        @Option(help: ArgumentHelp("The task as JSON, in place of the task options.", valueName: "json")) var file:
            String?

        /// - Parameter old: the task whose fields the options replace.
        func members(onto old: [String: JSONValue] = [:]) throws -> [String: JSONValue] {
            var members = ["cron": cron, "timezone": timezone, "overlap": overlap, "catch_up": catchUp].compactMapValues
            { $0.map(JSONValue.string) }
            if let every {
                let unit: Int64? = ["s": 1, "m": 60, "h": 3_600, "d": 86_400][every.last ?? " "]
                guard let count = Int32(unit == nil ? every[...] : every.dropLast()) else {
                    throw ValidationError("--every must be a whole number with the unit s, m, h or d")
                }
                members["every_seconds"] = .integer(Int64(count) * (unit ?? 1))
            }
            var options = try task.members()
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
            var members = try definition.members()
            guard members["task"] != nil else { throw ValidationError("describe the task with --type, or with --file") }
            members["name"] = .string(name)
            let created = try await options.client().postOnce(resource.path(), JSONValue(members: members))
            resource.print(created, options)
            guard options.output == .table else { return }
            Terminal.output(
                (["\nNext times:"] + (created["next_times"]?.arrayValue ?? []).map { "  \(TaskPrinting.plain($0))" })
                    .joined(separator: "\n"))
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print a schedule as JSON, with its next five times and recent runs.")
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
            let old = try await options.client().request(.get, resource.path(name)).body["task"]?.objectValue ?? [:]
            try await resource.change(name, JSONValue(members: try definition.members(onto: old)), options)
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
