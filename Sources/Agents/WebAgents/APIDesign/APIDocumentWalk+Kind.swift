import AnalysisKit

extension APIDocumentWalk {
    /// What a value is, which decides what the names of its members mean.
    enum Kind {
        case object
        case schema
        /// One of `allOf`, `oneOf`, `anyOf` and the like.
        case schemaPart
        /// Members have names of the author's choice, and are objects or schemas.
        case objects
        case schemas
        /// Examples and other values that are not part of the description.
        case data

        /// Creates the kind of a member of an object or a schema.
        init(of member: DocumentNode.Member, isSwagger: Bool) {
            // Only OpenAPI 3 has named examples outside schemas; other examples are plain values.
            let isValues: Bool = member.name == "examples" && (isSwagger || !member.value.elements.isEmpty)
            self = isValues || member.name.hasPrefix("x-") ? .data : Self.byName[member.name] ?? .object
        }

        private static let byName: [String: Kind] = [
            "schema": .schema, "items": .schema, "additionalProperties": .schema, "prefixItems": .schema,
            "propertyNames": .schema, "unevaluatedProperties": .schema, "unevaluatedItems": .schema,
            "contains": .schema, "allOf": .schemaPart, "anyOf": .schemaPart, "oneOf": .schemaPart, "not": .schemaPart,
            "if": .schemaPart, "then": .schemaPart, "else": .schemaPart, "dependentSchemas": .schemas,
            "properties": .schemas, "patternProperties": .schemas, "$defs": .schemas, "definitions": .schemas,
            "schemas": .schemas, "paths": .objects, "webhooks": .objects, "pathItems": .objects,
            "responses": .objects, "parameters": .objects, "requestBodies": .objects, "headers": .objects,
            "securitySchemes": .objects, "securityDefinitions": .objects, "links": .objects, "callbacks": .objects,
            "content": .objects, "encoding": .objects, "variables": .objects, "examples": .objects, "example": .data,
            "default": .data, "enum": .data, "const": .data, "value": .data,
        ]
    }
}
