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
        let options = isDefaultCluster ? "" : " --url \(url) --token-file \(Self.quoted(node.keyFile))"
        return """
            AMAS is ready at \(url)

            \(Terminal.table(rows.map { [""] + $0 }))

            Next, in another terminal: amas run code_analysis .\(options)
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
            return "none; to use a model, set OPENAI_API_KEY, GROQ_API_KEY or similar and add --providers-from-env"
        }
        return "none; add --providers-from-env to use \(unusedVariables.joined(separator: ", "))"
    }

    private static func quoted(_ path: String) -> String {
        let isPlain = path.allSatisfy { $0.isLetter || $0.isNumber || "/._-".contains($0) }
        return isPlain ? path : "'\(path.replacing("'", with: #"'\''"#))'"
    }
}
