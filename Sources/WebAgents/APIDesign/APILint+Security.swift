import AnalysisKit

// Who may call, and where credentials travel.
extension APILint {
    private static let undecided = Rule(
        id: "api.security.missing", severity: .medium, certainty: .likely, title: "No security requirement",
        description: "Either the operation is open to everyone, or clients do not learn how to authenticate.",
        remediation:
            "Name the schemes under 'security', for all or for the operation; 'security: []' says that it is open.",
        cwe: "CWE-306")
    private static let undefined = Rule(
        id: "api.security.undefined", severity: .high, certainty: .measured,
        title: "A security scheme that does not exist",
        description: "Tools take the operation for an open one, or refuse the document.",
        remediation: "Describe the scheme under components/securitySchemes (Swagger: securityDefinitions), or correct its name.")
    private static let plain = Rule(
        id: "api.security.plain-transport", severity: .medium, certainty: .measured,
        title: "A server without encryption",
        description: "Credentials and data can be read and changed on the way.",
        remediation: "Offer the API over https only.", cwe: "CWE-319")
    private static let inAddress = Rule(
        id: "api.security.secret-in-url", severity: .medium, certainty: .likely, title: "A credential in the address",
        description: "Addresses are written to logs, histories and the headers of other requests.",
        remediation: "Take credentials in a header or a body.", cwe: "CWE-598")

    private static let secrets: Set<String> = [
        "password", "passwd", "apikey", "accesstoken", "secret", "clientsecret", "refreshtoken",
    ]

    mutating func checkSecurity() throws(AgentError) {
        let schemes = document.components("securitySchemes")
        let names = Set(schemes.map(\.name))
        for server in document.root["servers"]?.elements ?? [] {
            if let url = server["url"]?.text, url.hasPrefix("http://"), !Self.isLocal(url) {
                report(Self.plain, line: server.line, url)
            }
        }
        for scheme in schemes {
            guard let value = document.resolved(scheme.value), value["in"]?.string == "query" else { continue }
            report(Self.inAddress, line: scheme.line, "\(scheme.name): \(value["name"]?.text ?? "") in query")
        }
        for requirement in document.root["security"]?.elements ?? [] {
            checkNames(in: requirement, names, "the document")
        }
        for operation in document.operations {
            try interrupt.check()
            for requirement in operation.node["security"]?.elements ?? [] {
                checkNames(in: requirement, names, operation.name)
            }
            for parameter in operation.parameters where ["path", "query"].contains(parameter.place) {
                let name = parameter.name.lowercased().filter(\.isLetter)
                if Self.secrets.contains(name) {
                    report(Self.inAddress, line: parameter.node.line, "\(parameter.name) in \(parameter.place)")
                }
            }
        }
        let silent = document.operations.filter { $0.security == nil }
        if !silent.isEmpty, silent.count == document.operations.count, schemes.isEmpty {
            // Once for a document that leaves the subject out.
            report(
                Self.undecided, line: 1, "none of \(Grouped.many(silent.count, "operation")), and no security scheme")
        } else {
            for operation in silent { report(Self.undecided, line: operation.line, operation.name) }
        }
    }

    private mutating func checkNames(in requirement: DocumentNode, _ known: Set<String>, _ place: String) {
        for scheme in requirement.members where !known.contains(scheme.name) {
            report(Self.undefined, line: scheme.line, "\(scheme.name), for \(place)")
        }
    }

    private static func isLocal(_ url: String) -> Bool {
        let host = url.dropFirst("http://".count).prefix { $0 != "/" }
        return ["localhost", "127.", "[::1]", "{"].contains { host.hasPrefix($0) } || !host.contains(".")
    }
}
