package import JSON
package import Telemetry

/// The fields of an object in a response. Its schema and its writer both come from this declaration.
package struct ResponseShape<Value: SendableMetatype>: Sendable {
    /// In the order in which they are written.
    package let fields: [ResponseField<Value>]

    package init(_ fields: [ResponseField<Value>]) { self.fields = fields }

    /// The schema of each field, for `Schemas.object`.
    package var properties: [String: JSONValue] {
        Dictionary(uniqueKeysWithValues: fields.map { ($0.name.description, $0.schema) })
    }

    /// It requires the fields that are always written.
    package var schema: JSONValue {
        Schemas.object(properties, required: fields.filter { !$0.isOptional }.map(\.name.description).sorted())
    }

    /// Writes the fields into an object that is open.
    package func writeFields(of value: Value, to json: inout JSONWriter) {
        for index in fields.indices { fields[index].write(&json, value) }
    }

    package func write(_ value: Value, to json: inout JSONWriter) { json.object { writeFields(of: value, to: &$0) } }

    /// These fields as optional fields of a larger value, which has them if it has this part.
    package func fields<Whole>(in part: @escaping @Sendable (Whole) -> Value?) -> [ResponseField<Whole>] {
        fields.map { field in
            ResponseField(name: field.name, schema: field.schema, isOptional: true) { json, whole in
                if let value = part(whole) { field.write(&json, value) }
            }
        }
    }
}

/// The factories derive the schema from the type of the value that is written.
package struct ResponseField<Value: SendableMetatype>: ShapeField {
    package typealias Getter<Part> = @Sendable (Value) -> Part

    let name: StaticString
    package var schema: JSONValue
    var isOptional = false
    /// Writes the name and the value.
    let write: @Sendable (inout JSONWriter, Value) -> Void

    /// Omits the field unless the condition holds.
    package func only(if condition: @escaping Getter<Bool>) -> Self {
        Self(name: name, schema: schema, isOptional: true) { json, value in
            if condition(value) { write(&json, value) }
        }
    }

    /// - Parameter write: writes one JSON value that fits the schema.
    package static func custom(
        _ name: StaticString, _ schema: JSONValue, write: @escaping @Sendable (inout JSONWriter, Value) -> Void
    ) -> Self {
        Self(name: name, schema: schema) { json, value in
            json.name(name)
            write(&json, value)
        }
    }

    package static func string(_ name: StaticString, _ get: @escaping Getter<String>) -> Self {
        Self(name: name, schema: Schemas.string) { $0.field(name, get($1)) }
    }

    package static func nullableString(_ name: StaticString, _ get: @escaping Getter<String?>) -> Self {
        Self(name: name, schema: Schemas.nullable(Schemas.string)) { $0.field(name, get($1)) }
    }

    /// A string that the state stores as empty if there is none, which is written as null.
    package static func stringOrNull(_ name: StaticString, _ get: @escaping Getter<String>) -> Self {
        nullableString(name) { value in
            let text = get(value)
            return text.isEmpty ? nil : text
        }
    }

    package static func strings(_ name: StaticString, _ get: @escaping Getter<[String]>) -> Self {
        Self(name: name, schema: Schemas.list(of: Schemas.string)) { $0.field(name, strings: get($1)) }
    }

    package static func boolean(_ name: StaticString, _ get: @escaping Getter<Bool>) -> Self {
        Self(name: name, schema: Schemas.boolean) { $0.field(name, get($1)) }
    }

    package static func integer(_ name: StaticString, _ get: @escaping Getter<some BinaryInteger & Sendable>) -> Self {
        Self(name: name, schema: Schemas.integer) { $0.field(name, get($1)) }
    }

    package static func nullableInteger(
        _ name: StaticString, _ get: @escaping Getter<(some BinaryInteger & Sendable)?>
    ) -> Self {
        Self(name: name, schema: Schemas.nullable(Schemas.integer)) { $0.field(name, get($1)) }
    }

    /// An amount of money that is stored in millionths of a dollar.
    package static func dollars(_ name: StaticString, _ get: @escaping Getter<UInt64>) -> Self {
        Self(name: name, schema: Schemas.number) { $0.field(name, decimal: get($1), digits: 6) }
    }

    /// A share from 0 to 1 that is stored in parts per million.
    package static func share(_ name: StaticString, _ get: @escaping Getter<UInt32?>) -> Self {
        Self(name: name, schema: Schemas.share) { $0.field(name, decimal: get($1).map { UInt64($0) }, digits: 6) }
    }

    /// A duration that is stored in milliseconds.
    package static func nullableSeconds(_ name: StaticString, _ get: @escaping Getter<UInt64?>) -> Self {
        Self(name: name, schema: Schemas.nullable(Schemas.number)) { $0.field(name, decimal: get($1), digits: 3) }
    }

    package static func time(_ name: StaticString, _ get: @escaping Getter<WallTime>) -> Self {
        Self(name: name, schema: Schemas.time) { $0.field(name, get($1).rfc3339) }
    }

    package static func nullableTime(_ name: StaticString, _ get: @escaping Getter<WallTime?>) -> Self {
        Self(name: name, schema: Schemas.nullable(Schemas.time)) { $0.field(name, get($1)?.rfc3339) }
    }

    /// JSON that is stored as such. Nil and no bytes are written as null.
    package static func json(_ name: StaticString, _ schema: JSONValue, _ get: @escaping Getter<ArraySlice<UInt8>?>)
        -> Self
    {
        Self(name: name, schema: schema) { $0.field(name, slice: get($1)) }
    }

    package static func object<Part>(_ name: StaticString, _ shape: ResponseShape<Part>, _ get: @escaping Getter<Part>)
        -> Self
    {
        custom(name, shape.schema) { shape.write(get($1), to: &$0) }
    }

    package static func nullableObject<Part>(
        _ name: StaticString, _ shape: ResponseShape<Part>, _ get: @escaping Getter<Part?>
    ) -> Self {
        custom(name, Schemas.nullable(shape.schema)) { json, value in
            if let part = get(value) { shape.write(part, to: &json) } else { json.null() }
        }
    }

    package static func list<Part>(_ name: StaticString, of shape: ResponseShape<Part>, _ get: @escaping Getter<[Part]>)
        -> Self
    {
        custom(name, Schemas.list(of: shape.schema)) { json, value in
            json.array(of: get(value)) { shape.write($1, to: &$0) }
        }
    }
}
