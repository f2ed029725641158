import Node

/// What `amas dev` prints once it is ready.
struct DevBanner {
    let node: LocalNode
    let url: String
    /// The IDs of the providers in use.
    let providers: [String]
    /// Provider key variables that are set.
    let unusedVariables: [String]
    let postgresIsDisabled: Bool
    /// Whether other commands use this node without options.
    let isDefaultCluster: Bool

    var text: String {
        let rows = [
            ["Dashboard", "\(url)/ui/"], ["Data", node.directory],
            ["Workspace", node.workspaceRoots.joined(separator: ", ")],
            ["API key", node.keyFile], ["Login", "admin; the password is in \(node.passwordFile)"],
            ["PostgreSQL", postgres], ["Providers", providerNote],
        ]
        let options = isDefaultCluster ? "" : " --url \(url) --token-file \(node.keyFile.shellQuoted)"
        return """
            AMAS is ready at \(url)

            \(Terminal.table(rows.map { [""] + $0 }))

            Next, in another terminal:
              amas new greeter    # creates an agent of your own
              amas run code_analysis .\(options)
            Press Ctrl-C to stop.
            """
    }

    private var postgres: String {
        guard node.postgresURL == nil else { return "private server in \(node.directory)/postgres" }
        let reason = postgresIsDisabled ? "off (--no-postgres)" : "not installed (apt install postgresql)"
        return "\(reason); analytics and long-term task and audit history need it"
    }

    private var providerNote: String {
        guard providers.isEmpty else { return providers.joined(separator: ", ") }
        guard !unusedVariables.isEmpty else {
            return "none; to use a model, add --provider ollama:MODEL, --provider llama.cpp or --provider openai"
        }
        return "none; add --providers-from-env to use \(unusedVariables.joined(separator: ", "))"
    }
}
