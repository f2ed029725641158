import AnalysisKit

// Paths and the parameters in them.
extension APILint {
    private static let form = Rule(
        id: "api.path.form", severity: .medium, certainty: .measured, title: "A path that no request can have",
        description: "A path begins with a slash and has neither query nor fragment; each brace is closed.",
        remediation: "Correct the path; describe the query string as parameters.")
    private static let ambiguous = Rule(
        id: "api.path.ambiguous", severity: .high, certainty: .measured, title: "Two paths that cannot be told apart",
        description: "They differ only in the names of their parameters, so requests are ambiguous.",
        remediation: "Make one path of two that differ only in the names of their parameters.")
    private static let undeclared = Rule(
        id: "api.path-parameter.undeclared", severity: .high, certainty: .measured,
        title: "A part of the path is not described",
        description: "Generated clients cannot fill it in.",
        remediation: "Describe every name in a path's braces as a parameter with 'in: path'.")
    private static let unknown = Rule(
        id: "api.path-parameter.unknown", severity: .high, certainty: .measured,
        title: "A path parameter that the path does not have",
        description: "Its value is never used: the name in the braces probably differs.",
        remediation: "Give the parameter and the place in the path the same name.")
    private static let optional = Rule(
        id: "api.path-parameter.optional", severity: .medium, certainty: .measured,
        title: "A path parameter that is not required",
        description: "A path without it is another path; the specification demands 'required: true'.",
        remediation: "Mark path parameters as required.")
    private static let repeated = Rule(
        id: "api.parameter.repeated", severity: .medium, certainty: .measured, title: "A parameter is described twice",
        description: "Which description holds depends on the tool.",
        remediation: "Keep one description of each parameter.")

    mutating func checkPaths() throws(AgentError) {
        var templates: [String: String] = [:]
        let methods = Dictionary(grouping: document.operations, by: \.path).mapValues { Set($0.map(\.method)) }
        for path in document.root["paths"]?.members ?? [] where !path.name.hasPrefix("x-") {
            let name = path.name
            let isClosed = name.count { $0 == "{" } == APIOperation.names(in: name).count
            if !name.hasPrefix("/") || name.contains("?") || name.contains("#") || !isClosed {
                // A query or fragment is a common way to give one path several operations.
                if name.hasPrefix("/"), isClosed {
                    group(Self.form, line: path.line, name)
                } else {
                    report(Self.form, line: path.line, name)
                }
            }
            let template = APIOperation.template(name)
            if let other = templates[template] {
                // With different methods the document is invalid, but every request has one operation.
                var rule = Self.ambiguous
                if methods[name, default: []].isDisjoint(with: methods[other, default: []]) || name.contains("=") {
                    rule.severity = .medium
                }
                report(rule, line: path.line, "\(name) and \(other)")
            }
            templates[template] = name
        }
        for operation in document.operations {
            try interrupt.check()
            let own = operation.parameters.filter { $0.place == "path" }
            // Gateways add a pattern to the name: `{proxy+}`, `{+path}`, `{name=shelves/*}`.
            func plain(_ name: String) -> String { name.prefix { $0 != "=" }.filter { $0 != "+" && $0 != "*" } }
            let (inPath, described) = (Set(operation.pathNames.map(plain)), Set(own.map { plain($0.name) }))
            for name in operation.pathNames where !described.contains(plain(name)) && !operation.hasUnknownParameters {
                report(Self.undeclared, line: operation.line, "{\(name)} of \(operation.name)")
            }
            for parameter in own {
                if !inPath.contains(plain(parameter.name)) {
                    report(Self.unknown, line: parameter.node.line, "\(parameter.name), not in \(operation.path)")
                }
                if !parameter.isRequired { report(Self.optional, line: parameter.node.line, parameter.name) }
            }
            for parameter in operation.repeatedParameters {
                report(
                    Self.repeated, line: parameter.node.line,
                    "\(parameter.name) in \(parameter.place) of \(operation.path)")
            }
        }
    }
}
