import ArgumentParser
import Egress
import JSON

extension UsageCommand {
    private static let limitColumns = [
        "key", "user", "team", "daily_usd", "spent_today_usd", "monthly_usd", "spent_this_month_usd",
        "tokens_per_minute", "models", "require_prices",
    ]

    struct ListLimits: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "limits", abstract: "List the limits of API keys and teams with their spending.")
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let list = try await options.client().list("\(path)/limits", "limits")
            guard options.output == .table else { return TaskPrinting.printJSON(list) }
            printTable(list["limits"]?.arrayValue ?? [], limitColumns)
        }
    }

    struct Limit: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Change the limits of an API key or a team.",
            discussion: "Limits that are not named stay as they are. The value `unlimited` removes a limit.")
        private static let unlimited = "unlimited"

        @Option(name: .long, help: "ID of the API key.") var key: String?
        @Option(name: .long, help: "Name of the team.") var team: String?
        @Option(name: .long, help: "Budget for each day in UTC.") var dailyUsd: String?
        @Option(name: .long, help: "Budget for each calendar month in UTC.") var monthlyUsd: String?
        @Option(name: .long, help: "Input and output tokens per minute.") var tokensPerMinute: String?
        @Option(name: .long, help: "Allowed model; a final * matches any rest. Can be repeated.")
        var model: [String] = []
        @Flag(name: .long, inversion: .prefixedNo, help: "Refuse models without a configured price.")
        var requirePrices: Bool?
        @OptionGroup var options: ClientOptions

        func validate() throws {
            guard (key == nil) != (team == nil) else { throw ValidationError("give either --key or --team") }
            guard try !changes().isEmpty else {
                throw ValidationError(
                    "give --daily-usd, --monthly-usd, --tokens-per-minute, --model or --require-prices")
            }
        }

        private func changes() throws -> [String: JSONValue] {
            var changes: [String: JSONValue] = [:]
            let numbers = [
                ("daily_usd", dailyUsd), ("monthly_usd", monthlyUsd), ("tokens_per_minute", tokensPerMinute),
            ]
            for case (let name, let text?) in numbers {
                if text == Self.unlimited {
                    changes[name] = JSONValue.null
                } else if let number = JSONValue.read(Array(text.utf8)), number.numberValue != nil {
                    changes[name] = number
                } else {
                    throw ValidationError("\(text) is neither a number nor \(Self.unlimited)")
                }
            }
            if !model.isEmpty {
                changes["models"] = model == [Self.unlimited] ? JSONValue.null : .array(model.map { .string($0) })
            }
            if let requirePrices { changes["require_prices"] = .bool(requirePrices) }
            return changes
        }

        func run() async throws {
            let holder = key.map { "keys/\($0.percentEncoded)" } ?? "teams/\((team ?? "").percentEncoded)"
            let body = JSONValue(members: try changes())
            let limits = try await options.client().request(.patch, "\(path)/limits/\(holder)", body: body).body
            guard options.output == .table else { return TaskPrinting.printJSON(limits) }
            printTable([limits], limitColumns)
        }
    }
}
