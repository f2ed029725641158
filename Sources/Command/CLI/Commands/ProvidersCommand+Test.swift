import ArgumentParser
import Egress
import JSON
import Node
import Providers

extension ProvidersCommand {
    struct Test: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Make one small real call of each kind, and print what works and what to change.",
            discussion:
                "The kinds are chat, stream, tools, schema and embeddings. The provider bills the calls. Exits with 1 if a call fails."
        )

        @Argument(help: "Provider ID (default: every configured provider).") var id: String?
        @Option(help: "Model to test (default: the provider's first).") var model: String?
        @OptionGroup var options: ClientOptions

        func validate() throws {
            if model != nil, id == nil { throw ValidationError("--model requires a provider ID") }
        }

        func run() async throws {
            let client = try options.client()
            var ids = id.map { [$0] } ?? []
            if ids.isEmpty {
                let all = try await client.list(ProviderRequest.path, "providers")["providers"]?.arrayValue ?? []
                ids = all.filter { $0["configured"] == true }.compactMap { $0["provider_id"]?.stringValue }
            }
            guard !ids.isEmpty else { throw CommandFailure(code: .failed, message: "no provider is configured") }
            var (providers, failures) = ([JSONValue](), 0)
            for id in ids {
                var checks: [JSONValue] = []
                for kind in CapabilityCheck.allCases {
                    var body: [String: JSONValue] = ["check": .string(kind.rawValue)]
                    body["model"] = model.map(JSONValue.string)
                    let check = try await client.request(
                        .post, "\(ProviderRequest.path)/\(id.percentEncoded)/test",
                        body: JSONValue(members: body),
                        headers: [HTTPHeader("Prefer", "wait=60")], patience: .seconds(70)
                    ).body
                    checks.append(check)
                    if check["status"] == "failed" { failures += 1 }
                    if options.output == .table { Self.print(check, of: id, isFirst: checks.count == 1) }
                }
                providers.append(["provider_id": .string(id), "checks": .array(checks)])
            }
            if options.output == .json { TaskPrinting.printJSON(["providers": .array(providers)]) }
            guard failures == 0 else {
                throw CommandFailure(code: .failed, message: "\(failures) of the calls failed")
            }
        }

        private static func print(_ check: JSONValue, of id: String, isFirst: Bool) {
            func column(_ text: String) -> String { text + String(repeating: " ", count: max(1, 13 - text.count)) }
            if isFirst { Terminal.output(id) }
            let status = TaskPrinting.plain(check["status"])
            let detail = check["detail"]?.stringValue.map { column(status) + $0 }
            Terminal.output("  " + column(TaskPrinting.plain(check["check"])) + (detail ?? status))
            if let advice = check["advice"]?.stringValue {
                Terminal.output("  \(column(""))\(column("to fix"))\(advice)")
            }
        }
    }
}
