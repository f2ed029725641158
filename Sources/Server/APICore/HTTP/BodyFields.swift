package import JSON

/// Reads the fields of a small body. What is wrong is gathered, so that all of it is answered at once.
package struct BodyFields {
    private let body: JSONNode
    private var problems: [FieldProblem] = []

    package init(_ body: JSONNode) {
        self.body = body
    }

    /// An unknown field is rejected, and a missing body has no fields.
    package init(of call: Call, known: [String], _ limits: APILimits) throws(Problem) {
        let isEmpty = call.body.isEmpty
        self.init(isEmpty ? JSONNode(value: .object([]), range: 0..<0) : try .object(call.body, fields: known, limits))
    }

    /// Nil for a field that is not there, or is wrong.
    package mutating func text(_ field: String, _ bytes: ClosedRange<Int>) -> String? {
        guard let value = body[field] else { return nil }
        guard let text = value.stringValue, bytes.contains(text.utf8.count) else {
            refuse(field, "must be a string of \(bytes.lowerBound) to \(bytes.upperBound) bytes")
            return nil
        }
        return text
    }

    package mutating func requiredText(_ field: String, _ bytes: ClosedRange<Int>) -> String {
        require(field)
        return text(field, bytes) ?? ""
    }

    package mutating func texts(_ field: String, _ bytes: ClosedRange<Int>, atMost count: Int) -> [String]? {
        guard let value = body[field] else { return nil }
        if case .array(let elements) = value.value, elements.count <= count {
            let texts = elements.compactMap(\.stringValue).filter { bytes.contains($0.utf8.count) }
            if texts.count == elements.count { return texts }
        }
        refuse(field, "must be an array of at most \(count) strings of \(bytes.lowerBound) to \(bytes.upperBound) bytes")
        return nil
    }

    package mutating func require(_ field: String) { if body[field] == nil { refuse(field, "is required") } }

    package mutating func flag(_ field: String) -> Bool? {
        guard let value = body[field] else { return nil }
        if case .bool(let flag) = value.value { return flag }
        refuse(field, "must be a boolean, not \(value.typeName)")
        return nil
    }

    package mutating func integer(_ field: String, _ range: ClosedRange<Int64>) -> Int64? {
        guard let value = body[field] else { return nil }
        if let number = value.integerValue, range.contains(number) { return number }
        refuse(field, "must be a whole number from \(range.lowerBound) to \(range.upperBound)")
        return nil
    }

    package mutating func number(_ field: String, _ range: ClosedRange<Int>) -> Double? {
        guard let value = body[field] else { return nil }
        if let number = JSONValue(value).numberValue, number >= Double(range.lowerBound),
            number <= Double(range.upperBound)
        {
            return number
        }
        refuse(field, "must be a number from \(range.lowerBound) to \(range.upperBound)")
        return nil
    }

    /// An array of words that each stand for one of `Word`'s cases, each once.
    package mutating func words<Word: RawRepresentable<String> & CaseIterable & Hashable>(
        _ field: String, of type: Word.Type
    ) -> [Word]? {
        guard let value = body[field] else { return nil }
        if case .array(let elements) = value.value {
            let words = elements.compactMap { $0.stringValue.flatMap { Word(rawValue: $0) } }
            if words.count == elements.count, Set(words).count == words.count { return words }
        }
        let known = Word.allCases.map(\.rawValue).joined(separator: ", ")
        refuse(field, "must be an array of some of these, each once: \(known)")
        return nil
    }

    package mutating func refuse(_ field: String, _ message: String) { problems.append(FieldProblem(field, message)) }

    /// Throws all that was wrong.
    /// - Parameter parent: the field whose object was read, if it was not the body.
    package func check(within parent: String? = nil) throws(Problem) {
        guard !problems.isEmpty else { return }
        throw Problem(.invalid, fields: problems.map { FieldProblem((parent.map { $0 + "." } ?? "") + $0.field, $0.message) })
    }
}

extension RequestHandler {
    package func object(_ text: [UInt8], fields: [String]) throws(Problem) -> JSONNode {
        try JSONNode.object(text, fields: fields, limits)
    }

    /// Why the caller does it; empty for one that does not say.
    package func reason(_ call: Call, limitBytes: Int) throws(Problem) -> String {
        var fields = try fields(of: call, known: ["reason"])
        let reason = fields.text("reason", 0...limitBytes) ?? ""
        try fields.check()
        return reason
    }

    /// The fields of a body; an unknown one is refused, and a missing body has none.
    package func fields(of call: Call, known: [String]) throws(Problem) -> BodyFields {
        try BodyFields(of: call, known: known, limits)
    }
}

extension JSONNode {
    /// Reads a request body that may have only these fields.
    package static func object(_ text: [UInt8], fields: [String], _ limits: APILimits, opaque: [String] = []) throws(Problem) -> JSONNode {
        let (node, members) = try JSONNode.body(text, limits, opaque: opaque)
        let unknown = members.filter { !fields.contains($0.name) }
        guard unknown.isEmpty else {
            let known =
                fields.isEmpty ? "this request accepts no fields" : "valid fields: \(fields.joined(separator: ", "))"
            throw Problem(.invalid, fields: unknown.map { FieldProblem($0.name, "unknown; \(known)") })
        }
        return node
    }

    /// The fields of an object within a body.
    package func fields(_ known: [String], at parent: String) throws(Problem) -> BodyFields {
        guard case .object(let members) = value else { throw .invalid(parent, "must be an object, not \(typeName)") }
        var fields = BodyFields(self)
        for member in members where !known.contains(member.name) {
            fields.refuse(member.name, "unknown; valid fields: \(known.joined(separator: ", "))")
        }
        return fields
    }

    /// Reads what a client has sent, which must be an object.
    package static func body(_ text: [UInt8], _ limits: APILimits, opaque: [String] = []) throws(Problem) -> (node: JSONNode, members: [JSONMember]) {
        var bounds = limits.json
        bounds.opaqueMembers = opaque
        let node: JSONNode
        do throws(JSONError) {
            node = try JSONReader.read(text, limits: bounds)
        } catch {
            throw Problem(error)
        }
        guard case .object(let members) = node.value else {
            throw Problem(.invalid, "the body must be a JSON object, and is \(node.typeName)")
        }
        return (node, members)
    }
}
