import ArgumentParser
import FoundationEssentials
import JSON
import Node

/// The options that `amas dev` and the embedded node of `amas run` share.
struct LocalNodeOptions: ParsableArguments {
    @Option(help: ProviderArgument.help, transform: ProviderArgument.init)
    var provider: [ProviderArgument] = []
    @Flag(help: "Use every AI provider whose key variable is set (OPENAI_API_KEY, GROQ_API_KEY, ...).")
    var providersFromEnv: Bool = false
    @Flag(help: "Also run ruff, shellcheck and semgrep (with $SEMGREP_RULES) in a sandbox, where they are installed.")
    var linters: Bool = false
    @Option(help: "Override a setting: key=value, such as egress.allow_http=true. Repeatable.")
    var set: [String] = []

    /// Whether any of these options was given.
    var isUsed: Bool { !provider.isEmpty || providersFromEnv || linters || !set.isEmpty }

    var hasProviders: Bool {
        !provider.isEmpty || providersFromEnv || set.contains { $0.hasPrefix("providers=") }
            || ProcessInfo.processInfo.environment["AMAS_PROVIDERS"] != nil
    }

    func node(in directory: String, workspaceRoots: [String]) throws(CommandFailure) -> LocalNode {
        var node = LocalNode(directory: directory, workspaceRoots: workspaceRoots)
        node.overrides = set + (linters ? ["sandbox.linters=true"] : [])
        node.providers = provider.map(\.entry)
        guard providersFromEnv else { return node }
        let found = try EnvironmentProvider.all().map { JSONValue.string($0.id) }
        node.providers += found.filter { id in !provider.contains { $0.entry["id"] == id } }.map { ["id": $0] }
        guard !found.isEmpty else {
            throw CommandFailure(
                code: .usage,
                message: "--providers-from-env: no provider key is set, such as OPENAI_API_KEY or GROQ_API_KEY; "
                    + "amas config providers lists the variables")
        }
        return node
    }
}
