import AnalysisKit

// Operations, and what they say about their answers.
extension APILint {
    private static let unnamed = Rule(
        id: "api.operation-id.missing", severity: .low, certainty: .measured, title: "An operation without an id",
        description: "Generated clients invent a name for it, which changes with the path.",
        remediation: "Give every operation an operationId that stays.")
    private static let repeated = Rule(
        id: "api.operation-id.repeated", severity: .high, certainty: .measured,
        title: "Two operations have the same id",
        description: "Generators fail, or one function takes the place of the other.",
        remediation: "Make every operationId unique.")
    private static let unanswered = Rule(
        id: "api.response.missing", severity: .medium, certainty: .measured,
        title: "An operation without a successful response",
        description: "Clients cannot know what a successful call returns.",
        remediation: "Describe the successful response of every operation.")
    private static let faultless = Rule(
        id: "api.response.no-errors", severity: .medium, certainty: .likely, title: "No error is described",
        description: "The operation takes input, so it can refuse it; clients must guess how.",
        remediation: "Describe the errors that clients can act on, or one 'default' response for all.")
    private static let shapeless = Rule(
        id: "api.response.no-schema", severity: .low, certainty: .likely,
        title: "A response whose body is not described",
        description: "Generated clients give back nothing, or anything.",
        remediation: "Give every response with a body a schema; use 204 for those without one.")
    private static let status = Rule(
        id: "api.response.status", severity: .medium, certainty: .measured, title: "A response under no known status",
        description: "Response keys must be a status such as '404', a range such as '4XX', or 'default'.",
        remediation: "Correct the status.")
    private static let body = Rule(
        id: "api.request.body", severity: .medium, certainty: .measured, title: "A body where none is expected",
        description: "The body of a GET or HEAD has no meaning (RFC 9110); proxies and servers may drop it.",
        remediation: "Take the input as query parameters, or use POST.")
    private static let tag = Rule(
        id: "api.tag.undeclared", severity: .low, certainty: .measured, title: "A tag that is not in the list of tags",
        description:
            "The document describes its tags, and this one is missing or misspelt: readers see a group of its own.",
        remediation: "Correct the tag, or add it to the document's tags.")

    /// Paths that only tell whether a server is up, and need no body for that.
    private static let probes: Set<String> = ["health", "healthz", "live", "livez", "ready", "readyz", "ping"]

    mutating func checkOperations() throws(AgentError) {
        var ids: [String: String] = [:]
        var (usedTags, undeclared): (Set<String>, [Place]) = ([], [])
        let tags = Set((document.root["tags"]?.elements ?? []).compactMap { $0["name"]?.text })
        for operation in document.operations {
            try interrupt.check()
            if let id = operation.node["operationId"]?.text, !id.isEmpty {
                if let other = ids[id] {
                    report(
                        Self.repeated, line: operation.node.line(of: "operationId"),
                        "\(id): \(operation.name) and \(other)")
                }
                ids[id] = operation.name
            } else {
                group(Self.unnamed, line: operation.line, operation.name)
            }
            if ["GET", "HEAD"].contains(operation.method), operation.requestBody != nil {
                report(Self.body, line: operation.line, operation.name)
            }
            for name in operation.node["tags"]?.elements ?? [] {
                guard let text = name.text, !text.hasPrefix("x-"), usedTags.insert(text).inserted else { continue }
                if !tags.contains(text) { undeclared.append(("\(text), of \(operation.name)", name.line)) }
            }
            checkResponses(of: operation)
        }
        guard !tags.isEmpty,
            count("Tags that are declared", followed: usedTags.count - undeclared.count, lacking: undeclared.count)
        else { return }
        for tag in undeclared { group(Self.tag, line: tag.line, tag.name) }
    }

    private mutating func checkResponses(of operation: APIOperation) {
        let responses = operation.responses.filter { !$0.status.hasPrefix("x-") }
        for response in responses where response.status != "default" {
            let signs = response.status.uppercased().utf8.map { $0 }
            let isKnown =
                signs.count == 3 && (49...53).contains(signs[0])
                && (signs[1...].allSatisfy(Ascii.isDigit) || signs[1...].elementsEqual([88, 88]))
            if !isKnown { report(Self.status, line: response.line, "'\(response.status)' of \(operation.name)") }
        }
        for response in responses { checkBody(of: response, of: operation) }
        // Where a reference leads nowhere, that is the fault, and not what is missing for it.
        guard operation.responses.count == operation.node["responses"]?.members.count ?? 0 else { return }
        let isAnswered = responses.contains { $0.isSuccess || $0.status == "default" }
        if !isAnswered { report(Self.unanswered, line: operation.line, operation.name) }
        // Headers and credentials are refused in the same way by every operation.
        let takesInput = operation.parameters.contains { $0.place != "header" } || operation.requestBody != nil
        let isProbe = Self.probes.contains(operation.path.split(separator: "/").last?.lowercased() ?? "")
        if isAnswered, takesInput, !isProbe, !responses.contains(where: { !$0.isSuccess }) {
            group(Self.faultless, line: operation.line, operation.name)
        }
    }

    private mutating func checkBody(of response: APIResponse, of operation: APIOperation) {
        guard let content = response.node["content"]?.members, !content.isEmpty else {
            let last = operation.path.split(separator: "/").last.map { $0.lowercased() } ?? ""
            // A redirect is the usual result of such an operation.
            let redirects = operation.responses.contains { $0.status.hasPrefix("30") && $0.status != "304" }
            if operation.method == "GET", response.status == "200", !Self.probes.contains(last), !redirects {
                group(Self.shapeless, line: response.line, "\(operation.name) \(response.status)")
            }
            return
        }
        for form in content where MediaType.isJSON(form.name) && response.isSuccess && response.status != "204" {
            guard let value = document.resolved(form.value) else { continue }
            let schema = value["schema"] ?? value["itemSchema"]
            // `true` and `{}` permit everything, which a generator of documents writes where it knows nothing.
            if schema.map({ $0.members.isEmpty }) ?? true {
                let name = "\(operation.name) \(response.status) \(form.name)"
                group(Self.shapeless, line: form.line, name, cause: "schema")
            }
        }
    }
}
