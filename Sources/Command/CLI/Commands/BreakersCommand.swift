import ArgumentParser
import Egress
import JSON
import Node

struct BreakersCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "breakers", abstract: "Show and control the providers' circuit breakers.",
        subcommands: [List.self, Watch.self, Open.self, Close.self, Reset.self])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show the state of each circuit breaker and its cause.",
            discussion: "Exit code 3 if a breaker is not closed or a provider rejects a key.")
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let body = try await options.client().list(ProviderRequest.path, "providers")
            let providers = (body["providers"]?.arrayValue ?? []).filter { $0["configured"] == .bool(true) }
            switch options.output {
            case .json: TaskPrinting.printJSON(.array(providers))
            case .table: Terminal.output(BreakersCommand.table(providers))
            }
            let troubles: [(String, [JSONValue])] = [
                ("not closed", providers.filter { $0["breaker"]?["state"]?.stringValue != "closed" }),
                ("keys refused", providers.filter(ProviderPrinting.hasRefusedKey)),
            ]
            let sentences = troubles.filter { !$0.1.isEmpty }.map { trouble, those in
                "\(trouble): " + those.map { TaskPrinting.plain($0["provider_id"]) }.joined(separator: ", ")
            }
            guard sentences.isEmpty else {
                throw CommandFailure(code: .degraded, message: sentences.joined(separator: "; "))
            }
        }
    }

    struct Watch: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print circuit breaker changes until interrupted.",
            discussion: "If the connected node fails, the command resumes at the next endpoint.")
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let client = try options.client()
            // Says at once if the cluster cannot be reached, or not with this key.
            _ = try await client.request(.get, ProviderRequest.path)
            let output = options.output
            try await EventFollowing(client: client, channel: "providers") { event in
                guard output == .table else { return TaskPrinting.printJSON(event) }
                let data = event["data"]
                let state = data?["disabled"] == .bool(true) ? .string("disabled") : data?["state"]
                let cells = [
                    event["occurred_at"], data?["provider"], state, data?["cause"], data?["key_problem"],
                    data?["requested_by"], data?["message"],
                ].map { TaskPrinting.plain($0) }
                Terminal.output(cells.filter { !$0.isEmpty }.joined(separator: "  "))
            }.run(whileAllowed: ProviderRequest.path)
        }
    }

    struct Open: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Open a provider's circuit breaker. It closes after successful probes.")
        @OptionGroup var change: ProviderRequest
        func run() async throws { try await change.run("breaker/open") }
    }

    struct Close: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Close a provider's circuit breaker. Calls resume at once.")
        @OptionGroup var change: ProviderRequest
        func run() async throws { try await change.run("breaker/close") }
    }

    struct Reset: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Close a provider's circuit breaker and clear the error state of its keys.")
        @OptionGroup var change: ProviderRequest
        func run() async throws { try await change.run("breaker/reset") }
    }

    static func table(_ providers: [JSONValue]) -> String {
        let rows = providers.map { provider in
            let breaker = provider["breaker"]
            let enabled = provider["enabled"] == .bool(false) ? "disabled" : "enabled"
            let cells: [JSONValue?] = [
                provider["provider_id"], .string(enabled), breaker?["state"],
                .string(ProviderPrinting.keys(provider)), breaker?["cause"], breaker?["changed_at"],
                breaker?["due_at"], breaker?["requested_by"], breaker?["message"],
            ]
            return cells.map { TaskPrinting.plain($0) }
        }
        return Terminal.table(
            [["PROVIDER", "STATE", "CIRCUIT", "KEYS", "CAUSE", "SINCE", "NEXT", "BY", "MESSAGE"]] + rows)
    }
}
