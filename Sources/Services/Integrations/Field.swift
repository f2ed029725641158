public import JSON

/// One member of a `config`, `credentials` or `parameters` object.
public struct Field: Sendable {
    public enum Kind: Sendable, Equatable {
        /// Literal text: nothing in it is formatted, linked or mentioned.
        case text
        /// CommonMark, converted to the platform's format. Mentions never notify. A template's values are escaped.
        case markdown
        case integer(ClosedRange<Int64>)
        case flag
        case choice([String])
        case texts
        /// A JSON object.
        case object
        /// A JSON array.
        case list
        /// An array of objects with `severity`, `rule`, `title`, `path`, `line`, `message`, `remedy` and `fingerprint`.
        /// All are optional; `line` is a number and the others are literal text.
        case findings
    }

    public var name: String
    public var kind: Kind
    /// One sentence for users.
    public var summary: String
    public var isRequired: Bool
    public var defaultValue: JSONValue?

    public init(
        _ name: String, _ kind: Kind, _ summary: String, required: Bool = false, default value: JSONValue? = nil
    ) {
        (self.name, self.kind, self.summary, isRequired, defaultValue) = (name, kind, summary, required, value)
    }
}

/// Why a field is invalid. The message never contains a credential.
public struct FieldFault: Sendable, Equatable {
    /// Such as `config.repositories` or `parameters.title`.
    public var field: String
    public var message: String

    public init(_ field: String, _ message: String) { (self.field, self.message) = (field, message) }
}

extension Field.Kind {
    /// The name in the API's description of a platform.
    public var name: String {
        switch self {
        case .text: "text"
        case .markdown: "markdown"
        case .integer: "integer"
        case .flag: "boolean"
        case .choice: "choice"
        case .texts: "texts"
        case .object: "object"
        case .list: "list"
        case .findings: "findings"
        }
    }

    /// Nil if the value fits.
    public func objection(to value: JSONValue) -> String? {
        switch self {
        case .text, .markdown: value.stringValue == nil ? "must be a string" : nil
        case .integer(let range):
            value.integerValue.map(range.contains) == true
                ? nil : "must be a whole number from \(range.lowerBound) to \(range.upperBound)"
        case .flag: value.boolValue == nil ? "must be a boolean" : nil
        case .choice(let words):
            value.stringValue.map(words.contains) == true ? nil : "must be one of \(words.joined(separator: ", "))"
        case .texts:
            value.arrayValue?.allSatisfy { $0.stringValue != nil } == true ? nil : "must be an array of strings"
        case .object: value.objectValue == nil ? "must be an object" : nil
        case .list: value.arrayValue == nil ? "must be an array" : nil
        case .findings:
            value.arrayValue?.allSatisfy { $0.objectValue != nil } == true ? nil : "must be an array of findings"
        }
    }
}

extension [Field] {
    /// Checks an object against these fields. A null member counts as absent.
    /// - Parameters:
    ///   - prefix: the object's name in messages.
    ///   - isDeferred: whether a value is a template, whose type is known only later.
    public func faults(
        in object: JSONValue, named prefix: String, isDeferred: (JSONValue) -> Bool = { _ in false }
    ) -> [FieldFault] {
        guard let members = object.objectValue else { return [FieldFault(prefix, "must be an object")] }
        let names = map(\.name)
        let known = isEmpty ? "there are no fields" : "valid fields: \(names.joined(separator: ", "))"
        let unknown = members.keys.filter { !names.contains($0) }.sorted()
        return unknown.map { FieldFault("\(prefix).\($0)", "unknown; \(known)") }
            + compactMap { field in
                let name = "\(prefix).\(field.name)"
                guard let value = members[field.name], value != .null, !field.isRequired || value != "" else {
                    return field.isRequired ? FieldFault(name, "is required") : nil
                }
                return isDeferred(value) ? nil : field.kind.objection(to: value).map { FieldFault(name, $0) }
            }
    }

    /// The object without null members, and with the defaults of absent fields.
    public func completing(_ object: JSONValue) -> JSONValue {
        JSONValue(
            pairs: compactMap { field in
                (object[field.name].flatMap { $0 == .null ? nil : $0 } ?? field.defaultValue).map { (field.name, $0) }
            })
    }
}
