import AnalysisKit

// Input and answers that may be as large as a client likes.
extension APILint {
    private static let text = Rule(
        id: "api.limit.string", severity: .info, certainty: .measured, title: "Text of any length is accepted",
        description: "Clients learn of the server's real limit by an error, and a server without one can be filled up.",
        remediation: "Give strings in request bodies a maxLength, a format or a list of values.", cwe: "CWE-770")
    private static let list = Rule(
        id: "api.limit.array", severity: .low, certainty: .measured, title: "Arrays of any length are accepted",
        description: "One request can make as much work as its sender likes.",
        remediation: "Give arrays in request bodies a maxItems.", cwe: "CWE-770")
    private static let pages = Rule(
        id: "api.limit.pagination", severity: .medium, certainty: .likely, title: "A list without pagination",
        description: "The response grows with the data until it is too slow or too large for server and client.",
        remediation: "Paginate lists, with a page size parameter and one for the next page.",
        cwe: "CWE-770")
    private static let pageSize = Rule(
        id: "api.limit.page-size", severity: .medium, certainty: .likely, title: "Pages of any size",
        description: "A client can bypass pagination by requesting a huge page.",
        remediation: "Give the parameter for the size of a page a maximum.", cwe: "CWE-770")

    private static let sizes: Set<String> = [
        "limit", "pagesize", "perpage", "size", "count", "first", "top", "maxresults", "maxitems", "pagelimit",
    ]
    private static let positions: Set<String> = [
        "page", "offset", "cursor", "after", "before", "pagetoken", "nexttoken", "startingafter", "skip", "marker",
        "continue",
        "pagenumber", "pagecursor",
    ]
    private static let envelopes: Set<String> = [
        "items", "data", "results", "values", "entries", "records", "elements",
    ]

    // MARK: Requests

    /// Where strings and arrays without a limit are collected: once for each named schema.
    private struct Open {
        var label: String
        var texts: [(name: String, line: Int)] = []
        var lists: [(name: String, line: Int)] = []
    }

    mutating func checkBodies() throws(AgentError) {
        var seen: Set<String> = []
        for operation in document.operations {
            try interrupt.check()
            guard let schema = operation.requestBody?.jsonSchema else { continue }
            var open = [Open(label: "body of \(operation.name)")]
            collect(schema, at: "", into: &open, &seen, depth: 0)
            for place in open {
                if let first = place.texts.first {
                    report(Self.text, line: first.line, Self.names(place.texts, in: place.label))
                }
                if let first = place.lists.first {
                    report(Self.list, line: first.line, Self.names(place.lists, in: place.label))
                }
            }
        }
    }

    private static func names(_ fields: [(name: String, line: Int)], in label: String) -> String {
        let more = fields.count > 6 ? " and \(fields.count - 6) more" : ""
        return "\(label): \(fields.prefix(6).map(\.name).joined(separator: ", "))\(more)"
    }

    private func collect(
        _ schema: DocumentNode, at name: String, into open: inout [Open], _ seen: inout Set<String>, depth: Int
    ) {
        guard depth < 100 else { return }
        if let reference = schema["$ref"]?.string {
            guard seen.insert(reference).inserted, let target = document.target(of: schema) else { return }
            let label = reference.split(separator: "/").last.map(String.init) ?? reference
            var inner = [Open(label: label)]
            collect(target, at: "", into: &inner, &seen, depth: depth + 1)
            open += inner
            return
        }
        // Only what stands here: what this schema is combined with is looked at by itself, so each schema is seen
        // once.
        let shape = document.ownShape(of: schema)
        guard !shape.isReadOnly else { return }
        let shown = name.isEmpty ? "the whole" : name
        if shape.types.contains("string"), !isBounded(shape) { open[0].texts.append((shown, schema.line)) }
        if shape.types.contains("array") {
            if shape.bounds["maxItems"] == nil { open[0].lists.append((shown, schema.line)) }
            if let items = shape.items { collect(items, at: "\(name)[]", into: &open, &seen, depth: depth + 1) }
        }
        for property in shape.properties {
            let inner = name.isEmpty ? property.name : "\(name).\(property.name)"
            collect(property.value, at: inner, into: &open, &seen, depth: depth + 1)
        }
        for part in ["allOf", "anyOf", "oneOf"].flatMap({ schema[$0]?.elements ?? [] }) {
            collect(part, at: name, into: &open, &seen, depth: depth + 1)
        }
    }

    private func isBounded(_ shape: SchemaShape) -> Bool {
        if shape.bounds["maxLength"] != nil || shape.values != nil || shape.pattern != nil { return true }
        // A file is limited by the size of the body.
        return shape.format.map { StringFormat(rawValue: $0)?.isBounded ?? ($0 == "binary") } ?? false
    }

    // MARK: Pages

    mutating func checkPages() throws(AgentError) {
        // Only a list that clients add to is known to grow.
        let growing = Set(document.operations.filter { $0.method == "POST" }.map(\.path))
        var seen: Set<Int> = []
        for operation in document.operations where operation.method == "GET" {
            try interrupt.check()
            let query = operation.parameters.filter { $0.place == "query" }
            func named(_ names: Set<String>) -> [APIParameter] {
                query.filter { names.contains($0.name.lowercased().filter(\.isLetter)) }
            }
            let sizes = named(Self.sizes)
            for parameter in sizes where seen.insert(parameter.node.line).inserted {
                guard let schema = parameter.schema else { continue }
                let shape = document.shape(of: schema)
                if shape.types.contains("integer"), shape.values == nil, shape.bounds["maximum"] == nil,
                    shape.bounds["exclusiveMaximum"] == nil
                {
                    report(Self.pageSize, line: parameter.node.line, "\(parameter.name) of \(operation.name)")
                }
            }
            if sizes.isEmpty, named(Self.positions).isEmpty, growing.contains(operation.path),
                let list = unboundedList(of: operation)
            {
                report(Self.pages, line: operation.line, "\(operation.name) answers with \(list)")
            }
        }
    }

    /// The list that an answer consists of, in words; nil where it is none or has a limit.
    private func unboundedList(of operation: APIOperation) -> String? {
        guard let response = operation.responses.first(where: { $0.isSuccess }), let schema = response.node.jsonSchema
        else {
            return nil
        }
        let shape = document.shape(of: schema)
        if shape.types == ["array"] { return shape.bounds["maxItems"] == nil ? "an array" : nil }
        guard !operation.path.hasSuffix("}") else { return nil }
        let last = operation.path.split(separator: "/").last.map(String.init) ?? ""
        for property in shape.properties where Self.envelopes.contains(property.name) || property.name == last {
            let inner = document.shape(of: property.value)
            if inner.types == ["array"], inner.bounds["maxItems"] == nil { return "the array '\(property.name)'" }
        }
        return nil
    }
}
