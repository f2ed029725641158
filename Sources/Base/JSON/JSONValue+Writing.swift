extension JSONValue {
    /// Members in their order, without white space.
    ///
    /// A number that JSON cannot say, which no JSON text and no checked request has, becomes `null`.
    public func written() -> [UInt8] {
        JSONWriter.document { write(to: &$0) }
    }

    private func write(to json: inout JSONWriter) {
        switch self {
        case .null: json.null()
        case .bool(let flag): json.bool(flag)
        case .integer(let number): json.integer(number)
        case .number(let number): json.number(number)
        case .string(let text): json.string(text)
        case .array(let elements): json.array(of: elements) { json, element in element.write(to: &json) }
        case .object(let object):
            json.object { json in
                for member in object.members {
                    json.name(member.name)
                    member.value.write(to: &json)
                }
            }
        }
    }
}
