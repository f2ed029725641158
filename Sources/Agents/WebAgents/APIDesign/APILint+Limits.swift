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
        id: "api.limit.pagination", severity: .low, certainty: .likely, title: "A list without pagination",
        description: "The response grows with the data until it is too slow or too large for server and client.",
        remediation: "Paginate lists, with a page size parameter and one for the next page.",
        cwe: "CWE-770")
    private static let pageSize = Rule(
        id: "api.limit.page-size", severity: .low, certainty: .likely, title: "Pages of any size",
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

    /// The strings and arrays of request bodies. Those of a named schema count once.
    private struct Fields {
        var openTexts: [Place] = []
        var openLists: [Place] = []
        var limitedTexts: Int = 0
        var limitedLists: Int = 0
        var seen: Set<String> = []
    }

    mutating func checkBodies() throws(AgentError) {
        var fields = Fields()
        for operation in document.operations {
            try interrupt.check()
            guard let schema = operation.requestBody?.jsonSchema else { continue }
            collect(schema, at: "", of: "body of \(operation.name)", into: &fields, depth: 0)
        }
        if count("Request strings with a maxLength", followed: fields.limitedTexts, lacking: fields.openTexts.count),
            fields.openTexts.count == 1
        {
            for place in fields.openTexts { group(Self.text, line: place.line, place.name) }
        }
        if count("Request arrays with a maxItems", followed: fields.limitedLists, lacking: fields.openLists.count),
            fields.limitedLists > 0, fields.openLists.count == 1
        {
            for place in fields.openLists { group(Self.list, line: place.line, place.name) }
        }
    }

    private func collect(
        _ schema: DocumentNode, at name: String, of label: String, into fields: inout Fields, depth: Int
    ) {
        guard depth < 100 else { return }
        if let reference = schema["$ref"]?.string {
            guard fields.seen.insert(reference).inserted, let target = document.target(of: schema) else { return }
            let label = reference.split(separator: "/").last.map(String.init) ?? reference
            collect(target, at: "", of: label, into: &fields, depth: depth + 1)
            return
        }
        // Only what stands here: what this schema is combined with is looked at by itself, so each schema is seen
        // once.
        let shape = document.ownShape(of: schema)
        guard !shape.isReadOnly else { return }
        let place: Place = (name.isEmpty ? label : "\(label): \(name)", schema.line)
        if shape.types.contains("string") {
            if shape.bounds["maxLength"] != nil { fields.limitedTexts += 1 }
            if !isBounded(shape) { fields.openTexts.append(place) }
        }
        if shape.types.contains("array") {
            if shape.bounds["maxItems"] == nil { fields.openLists.append(place) } else { fields.limitedLists += 1 }
            if let items = shape.items { collect(items, at: "\(name)[]", of: label, into: &fields, depth: depth + 1) }
        }
        for property in shape.properties {
            let inner = name.isEmpty ? property.name : "\(name).\(property.name)"
            collect(property.value, at: inner, of: label, into: &fields, depth: depth + 1)
        }
        for part in ["allOf", "anyOf", "oneOf"].flatMap({ schema[$0]?.elements ?? [] }) {
            collect(part, at: name, of: label, into: &fields, depth: depth + 1)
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
        var (openSizes, openLists): ([Place], [Place]) = ([], [])
        var (limitedSizes, paginated): (Int, Int) = (0, 0)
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
                guard shape.types.contains("integer") else { continue }
                if shape.values != nil || shape.bounds["maximum"] != nil || shape.bounds["exclusiveMaximum"] != nil
                    || Self.mentionsLimit(parameter.node["description"]?.text ?? "")
                {
                    limitedSizes += 1
                } else {
                    openSizes.append(("\(parameter.name) of \(operation.name)", parameter.node.line))
                }
            }
            // A list that belongs to one resource, or that a required parameter selects, is usually short.
            guard growing.contains(operation.path), operation.pathNames.isEmpty, !query.contains(where: \.isRequired)
            else { continue }
            if !sizes.isEmpty || !named(Self.positions).isEmpty {
                paginated += 1
            } else if operation.path.hasSuffix("s"), operation.node["deprecated"]?.bool != true,
                let list = unboundedList(of: operation)
            {
                openLists.append(("\(operation.name) returns \(list)", operation.line))
            }
        }
        if count("Page sizes with a maximum", followed: limitedSizes, lacking: openSizes.count) {
            for place in openSizes { group(Self.pageSize, line: place.line, place.name) }
        }
        if count("Top-level collections with pagination", followed: paginated, lacking: openLists.count) {
            for place in openLists { group(Self.pages, line: place.line, place.name) }
        }
    }

    /// Whether a parameter's description gives a number as its limit, as in "between 1 and 100".
    private static func mentionsLimit(_ description: String) -> Bool {
        let text: String = description.lowercased()
        return text.contains(where: \.isNumber)
            && ["max", "between", "up to", "at most", "exceed", "range", "limit"].contains { text.contains($0) }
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
