package import JSON

/// What a request is read into. It collects all problems, so that the response can list them at once.
package protocol RequestDraft: SendableMetatype {
    mutating func refuse(_ field: String, _ message: String)
}

/// The fields of a request's body. Its schema, its parser and its list of known fields all come from this declaration.
package struct RequestShape<Draft: RequestDraft>: Sendable {
    /// In the order of the declaration, in which an error lists them.
    package let names: [String]
    private let fields: [String: RequestField<Draft>]

    package init(_ fields: [RequestField<Draft>]) {
        names = fields.map(\.name)
        self.fields = Dictionary(uniqueKeysWithValues: fields.map { ($0.name, $0) })
    }

    /// The schema of each field, for `Schemas.object`.
    package var properties: [String: JSONValue] { fields.mapValues(\.schema) }

    package func read(_ members: [JSONMember], into draft: inout Draft) {
        for member in members {
            guard let field = fields[member.name] else {
                draft.refuse(member.name, "unknown field; valid fields: \(names.joined(separator: ", "))")
                continue
            }
            field.read(&draft, member.value)
        }
    }
}

/// The factories derive the schema and the check from the same bounds, and call `store` only with a valid value.
package struct RequestField<Draft: RequestDraft>: ShapeField {
    let name: String
    package var schema: JSONValue
    let read: @Sendable (inout Draft, JSONNode) -> Void

    /// Also accepts null, which stores nothing.
    package func orNull() -> Self {
        .custom(name, Schemas.nullable(schema)) { draft, value in
            if !value.isNull { read(&draft, value) }
        }
    }

    /// A field whose `read` checks the value itself.
    package static func custom(
        _ name: String, _ schema: JSONValue, read: @escaping @Sendable (inout Draft, JSONNode) -> Void
    ) -> Self {
        Self(name: name, schema: schema, read: read)
    }

    package static func text(
        _ name: String, bytes: ClosedRange<Int>, store: @escaping @Sendable (inout Draft, String) -> Void
    ) -> Self {
        custom(name, Schemas.text(bytes)) { draft, value in
            guard let text = value.stringValue else {
                return draft.refuse(name, "must be a string, not \(value.typeName)")
            }
            guard bytes.contains(text.utf8.count) else {
                return draft.refuse(name, "must be \(bytes.lowerBound) to \(bytes.upperBound) bytes long")
            }
            store(&draft, text)
        }
    }

    package static func boolean(_ name: String, store: @escaping @Sendable (inout Draft, Bool) -> Void) -> Self {
        custom(name, Schemas.boolean) { draft, value in
            guard case .bool(let flag) = value.value else {
                return draft.refuse(name, "must be a boolean, not \(value.typeName)")
            }
            store(&draft, flag)
        }
    }

    package static func integer(
        _ name: String, _ range: ClosedRange<Int>, store: @escaping @Sendable (inout Draft, Int) -> Void
    ) -> Self {
        custom(name, Schemas.whole(range)) { draft, value in
            guard let number = value.integerValue.map({ Int($0) }), range.contains(number) else {
                return draft.refuse(name, "must be a whole number from \(range.lowerBound) to \(range.upperBound)")
            }
            store(&draft, number)
        }
    }

    /// A number above zero.
    package static func amount(
        _ name: String, upTo maximum: Double, store: @escaping @Sendable (inout Draft, Double) -> Void
    ) -> Self {
        custom(name, Schemas.amount(upTo: maximum)) { draft, value in
            let number: Double? =
                switch value.value {
                case .integer(let whole): Double(whole)
                case .number(let fraction): fraction
                case .null, .bool, .string, .array, .object: nil
                }
            guard let number, number > 0, number <= maximum else {
                return draft.refuse(name, "must be a number above 0 and at most \(Int(maximum))")
            }
            store(&draft, number)
        }
    }

    /// One of two or more words, each of which stands for a value.
    package static func choice<Value: Sendable>(
        _ name: String, _ choices: KeyValuePairs<String, Value>, store: @escaping @Sendable (inout Draft, Value) -> Void
    ) -> Self {
        let words = choices.map(\.key)
        let values = Dictionary(uniqueKeysWithValues: choices.map { ($0.key, $0.value) })
        let expectation = "must be \(words.dropLast().joined(separator: ", ")) or \(words.last ?? "")"
        return custom(name, Schemas.word(words)) { draft, value in
            guard let chosen = value.stringValue.flatMap({ values[$0] }) else { return draft.refuse(name, expectation) }
            store(&draft, chosen)
        }
    }
}
