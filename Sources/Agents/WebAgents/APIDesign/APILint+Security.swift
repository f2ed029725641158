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
            group(Self.inAddress, line: scheme.line, "\(scheme.name): \(value["name"]?.text ?? "") in query")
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
                    let place = "\(parameter.name) in \(parameter.place) of \(operation.path)"
                    group(Self.inAddress, line: parameter.node.line, place)
                }
            }
        }
        checkRequirements(hasSchemes: !schemes.isEmpty)
    }

    /// An operation without a requirement is reported if the document suggests that it needs one. Many APIs are open,
    /// or leave authentication to a proxy.
    private mutating func checkRequirements(hasSchemes: Bool) {
        let silent: [APIOperation] = document.operations.filter { $0.security == nil }
        let declared: Int = document.operations.count - silent.count
        _ = count("Operations that state their security", followed: declared, lacking: silent.count)
        for operation in silent where !Self.isPublic(operation) {
            let takesCredentials = operation.parameters.contains { $0.name.lowercased() == "authorization" }
            let refuses = operation.responses.contains { $0.status == "401" }
            let changesData = !["GET", "HEAD", "OPTIONS"].contains(operation.method)
            if takesCredentials || refuses || (hasSchemes && (declared == 0 || changesData)) {
                group(Self.undecided, line: operation.line, operation.name)
            }
        }
    }

    /// Whether the path is one that clients call before they have credentials.
    private static func isPublic(_ operation: APIOperation) -> Bool {
        let path: String = APIOperation.template(operation.path).lowercased()
        let words = Set(path.split { !$0.isLetter }.map(String.init))
            .union(path.split(separator: "/").map { $0.filter(\.isLetter) })
        return [
            "login", "logout", "signin", "signup", "register", "registration", "auth", "authenticate", "oauth", "oidc", "saml", "token", "session", "password",
            "callback", "health", "ping", "version", "wellknown", "public", "setup", "recovery", "verification",
        ].contains { words.contains($0) }
    }

    private mutating func checkNames(in requirement: DocumentNode, _ known: Set<String>, _ place: String) {
        for scheme in requirement.members where !known.contains(scheme.name) {
            report(Self.undefined, line: scheme.line, "\(scheme.name), for \(place)")
        }
    }

    private static func isLocal(_ url: String) -> Bool {
        let host = url.dropFirst("http://".count).prefix { $0 != "/" }
        return ["localhost", "127.", "[::1]", "{"].contains { host.hasPrefix($0) } || !host.contains(".")
            || ["0.0.0.0", "10.", "192.168."].contains { host.hasPrefix($0) } || host.contains(".local")
    }
}
