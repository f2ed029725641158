import ArgumentParser
import Egress
import JSON
import Node

extension ClusterCommand {
    struct SettingsCommand: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "settings", abstract: "Show or change the cluster-wide settings.",
            discussion: """
                `amas cluster settings tasks_per_user=20 type_limits.research=4` limits each user to 20 concurrent \
                tasks, and the cluster to 4 concurrent research tasks. 0 removes such a limit, and `default` restores \
                a setting's default. Changes are in effect on all nodes when the command returns.
                """)
        @Argument(help: "NAME=VALUE pairs. Omit them to show the settings.") var changes: [String] = []
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let client = try options.client()
            let path = "/api/v1/cluster/settings"
            // The literal nil would be JSON's null.
            let body = changes.isEmpty ? Optional<JSONValue>.none : try Self.body(changes)
            let settings = try await client.request(body == nil ? .get : .patch, path, body: body).body
            switch options.output {
            case .json: TaskPrinting.printJSON(settings)
            case .table: Terminal.output(Terminal.table([["SETTING", "VALUE"]] + Self.rows(settings)))
            }
        }

        static func body(_ changes: [String]) throws(CommandFailure) -> JSONValue {
            var (settings, types): ([String: JSONValue], [String: JSONValue]) = ([:], [:])
            for change in changes {
                let parts = change.split(separator: "=", maxSplits: 1).map(String.init)
                if parts.count == 2, parts[0] == "task_visibility", parts[1] != "default" {
                    settings[parts[0]] = .string(parts[1])
                    continue
                }
                guard parts.count == 2,
                    let value = parts[1] == "default" ? .null : number(parts[1], for: parts[0]).map(JSONValue.integer)
                else {
                    let days = change.contains("_days=") ? "; a duration must be whole days" : ""
                    throw CommandFailure(code: .usage, message: "\(change) is not NAME=NUMBER or NAME=default\(days)")
                }
                if parts[0].hasPrefix("type_limits.") {
                    types[String(parts[0].dropFirst("type_limits.".count))] = value
                } else {
                    settings[parts[0]] = value
                }
            }
            if !types.isEmpty { settings["type_limits"] = JSONValue(members: types) }
            return JSONValue(members: settings)
        }

        /// A setting that is named after a unit of time also takes a duration.
        private static func number(_ text: String, for name: String) -> Int64? {
            let unitsPerSecond: [Substring: Double] = ["milliseconds": 1_000, "ms": 1_000, "seconds": 1]
            guard let span = TimeSpan(argument: text), span.hasUnit else { return Int64(text) }
            // Rounding would turn 6h into 0 days.
            if name.hasSuffix("_days") { return Int64(exactly: span.seconds / TimeSpan.day) }
            return name.split(separator: "_").last.flatMap { unitsPerSecond[$0] }.map {
                Int64((span.seconds * $0).rounded())
            }
        }

        private static func rows(_ settings: JSONValue) -> [[String]] {
            guard let members = settings.objectValue else { return [] }
            return members.sorted { $0.key < $1.key }.flatMap { name, value -> [[String]] in
                guard let types = value.objectValue else { return [[name, TaskPrinting.plain(value)]] }
                return types.sorted { $0.key < $1.key }.map { ["\(name).\($0.key)", TaskPrinting.plain($0.value)] }
            }
        }
    }
}
