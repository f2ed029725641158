import AnalysisKit

// Names that are written in one way here and in another there.
extension APILint {
    private static let rule = Rule(
        id: "api.naming.inconsistent", severity: .low, certainty: .likely, title: "A name written unlike the others",
        description: "Clients must look up how each name is spelt.",
        remediation: "Write names of one kind in one way.")

    /// How several words are made one name.
    private enum Style: String {
        case camel = "camelCase"
        case pascal = "PascalCase"
        case snake = "snake_case"
        case kebab = "kebab-case"

        /// Nil for a single word, which fits most styles, and for what is a mixture.
        init?(_ name: String) {
            let bytes = Array(name.utf8)
            guard let first = bytes.first, Ascii.isLetter(first), bytes.allSatisfy({ $0 < 128 }) else { return nil }
            let hasCapitals = bytes.contains { $0 &- 65 < 26 }
            let (hasLines, hasHyphens) = (bytes.contains(95), bytes.contains(45))
            guard bytes.allSatisfy({ Ascii.isName($0) || $0 == 45 }), !(hasLines && hasHyphens) else { return nil }
            if hasLines || hasHyphens {
                guard !hasCapitals else { return nil }
                self = hasLines ? .snake : .kebab
            } else {
                guard hasCapitals, bytes.contains(where: { $0 &- 97 < 26 }) else { return nil }
                self = first &- 65 < 26 ? .pascal : .camel
            }
        }
    }

    /// Names that other standards have given (RFC 6749, RFC 7517), whatever an API's own style is.
    private static let given: Set<String> = [
        "access_token", "refresh_token", "id_token", "token_type", "expires_in", "grant_type", "client_id",
        "client_secret",
        "redirect_uri", "response_type", "code_verifier", "code_challenge", "error_description", "error_uri",
    ]

    private typealias Name = (text: String, line: Int)

    mutating func checkNames() throws(AgentError) {
        var (parameters, ids): ([Name], [Name]) = ([], [])
        for operation in document.operations {
            try interrupt.check()
            parameters += operation.parameters.filter { $0.place == "query" }.map { ($0.name, $0.node.line) }
            if let id = operation.node.members.first(where: { $0.name == "operationId" }), let text = id.value.text {
                ids.append((text, id.line))
            }
        }
        try checkStyle(of: parameters, called: "query parameters")
        try checkStyle(of: ids, called: "operation ids")
        let properties = document.schemas.flatMap { schema -> [Name] in
            // A name that has no sibling of several words may belong to another format.
            let names = (schema.node["properties"]?.members ?? []).filter { Style($0.name) != nil }
            return names.count > 1 ? names.map { (text: $0.name, line: $0.line) } : []
        }
        try checkStyle(of: properties, called: "properties")
    }

    /// Reports a single name that differs from all others. Several usually come from another format or standard.
    private mutating func checkStyle(of names: [Name], called kind: String) throws(AgentError) {
        try interrupt.check()
        // A name counts once, however often it occurs, and is reported where it occurs first.
        var lines: [String: Int] = [:]
        for name in names where !Self.given.contains(name.text) {
            lines[name.text] = min(name.line, lines[name.text] ?? .max)
        }
        let styles = lines.compactMap { name, line in Style(name).map { (name: name, line: line, style: $0) } }
        let groups = Dictionary(grouping: styles, by: \.style)
        guard let most = groups.max(by: { ($0.value.count, $1.key.rawValue) < ($1.value.count, $0.key.rawValue) }),
            most.value.count >= 4, most.value.count * 5 >= styles.count * 4
        else { return }
        let others = styles.filter { $0.style != most.key }
        _ = count("Names of \(kind) in \(most.key.rawValue)", followed: most.value.count, lacking: others.count)
        // Renaming breaks the clients of a released API.
        let version: String = document.root["info"]?["version"]?.text ?? "0"
        guard version.first(where: \.isNumber) == "0", others.count == 1, let odd = others.first else { return }
        let evidence = "\(odd.name); \(most.value.count) of \(styles.count) \(kind) are in \(most.key.rawValue)"
        report(Self.rule, line: odd.line, evidence)
    }
}
