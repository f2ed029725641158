import ArgumentParser
import Egress
import JSON

struct ProvidersCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "providers", abstract: "List, test, enable and disable model providers, and import prices.",
        subcommands: [List.self, Test.self, Enable.self, Disable.self, ImportPrices.self])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the providers in routing order.")
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let body = try await options.client().list(ProviderRequest.path, "providers")
            guard options.output == .table else { return TaskPrinting.printJSON(body) }
            let rows = (body["providers"]?.arrayValue ?? []).map { provider in
                let state =
                    provider["configured"] != .bool(true)
                    ? "not configured" : provider["enabled"] == .bool(true) ? "enabled" : "disabled"
                let cells: [JSONValue?] = [
                    provider["provider_id"], provider["tier"], .string(state), provider["breaker"]?["state"],
                    .string(ProviderPrinting.keys(provider)), provider["requests_completed"],
                    provider["requests_failed"], provider["latency"]?["p50_seconds"],
                    provider["cost_usd"], .string(ProviderPrinting.model(provider)),
                ]
                return cells.map { TaskPrinting.plain($0) }
            }
            let head = ["PROVIDER", "TIER", "STATE", "CIRCUIT", "KEYS", "ANSWERS", "FAILURES", "P50", "USD", "MODEL"]
            Terminal.output(Terminal.table([head] + rows))
            for line in (body["providers"]?.arrayValue ?? []).flatMap(ProviderPrinting.pauses) { Terminal.output(line) }
            if let note = body["providers"]?[0]?["cost_note"]?.stringValue { Terminal.error("USD: \(note)") }
        }
    }

    struct Enable: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Enable a disabled provider.")
        @OptionGroup var change: ProviderRequest
        func run() async throws { try await change.run("enable") }
    }

    struct Disable: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Disable a provider on all nodes until it is enabled again.")
        @OptionGroup var change: ProviderRequest
        func run() async throws { try await change.run("disable") }
    }
}

/// One change of one provider, and how it is then.
struct ProviderRequest: ParsableArguments {
    static let path = "/api/v1/agents/ai-providers"

    @Argument(help: "Provider ID.") var id: String
    @Option(help: "Reason, visible to other users.") var reason: String?
    @OptionGroup var options: ClientOptions

    func run(_ action: String) async throws {
        let body: [String: JSONValue] = reason.map { ["reason": .string($0)] } ?? [:]
        let provider = try await options.client().request(
            .post, "\(Self.path)/\(id.percentEncoded)/\(action)", body: JSONValue(members: body)
        ).body
        switch options.output {
        case .json: TaskPrinting.printJSON(provider)
        case .table: Terminal.output(BreakersCommand.table([provider]))
        }
    }
}
