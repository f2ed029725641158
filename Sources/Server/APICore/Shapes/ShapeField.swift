package import JSON

/// A field of a request or a response, which carries its own schema.
package protocol ShapeField: Sendable {
    var schema: JSONValue { get set }
}

extension ShapeField {
    /// Adds keywords to the field's schema, or replaces them.
    package func adding(_ keywords: [String: JSONValue]) -> Self {
        var field = self
        field.schema = JSONValue(members: (schema.objectValue ?? [:]).merging(keywords) { $1 })
        return field
    }

    package func described(_ description: String) -> Self { adding(["description": .string(description)]) }

    /// Replaces the schema that follows from the field's type with a more exact one.
    package func documented(as schema: JSONValue) -> Self {
        var field = self
        field.schema = schema
        return field
    }
}
