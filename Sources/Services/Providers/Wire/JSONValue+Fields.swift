import FoundationEssentials
import JSON

extension JSONValue {
    /// An object of the fields that have a value.
    static func fields(_ fields: KeyValuePairs<String, JSONValue?>) -> JSONValue {
        var members: [JSONObject.Member] = []
        for (name, value) in fields { if let value { members.append(.init(name: name, value: value)) } }
        return .object(JSONObject(members))
    }

    /// This object with a client's further parameters.
    func adding(_ extras: ExtraParameters?) -> JSONValue {
        guard let extras, case .object(let object) = self else { return self }
        return .object(JSONObject(object.members + extras.members))
    }

    static func whole(_ number: Int) -> JSONValue { .integer(Int64(number)) }

    /// A whole number that fits, nil for other values.
    var integer: Int? { integerValue.map(Int.init) }

    /// The vendor's ID of the response that this document or stream message belongs to.
    var responseID: String? {
        let owner = self["response"] ?? self["message"]
        let id = self["id"] ?? self["responseId"] ?? owner?["id"]
        return ResponseHeaders.requestID(id?.stringValue)
    }

    var positiveCount: Int? { integer.flatMap { $0 > 0 ? $0 : nil } }

    /// The arguments of a tool call as text, which some vendors send as an object.
    var asArguments: String {
        switch self {
        case .string(let text): text
        case .null: ""
        case .bool, .integer, .number, .array, .object: String(decoding: written(), as: UTF8.self)
        }
    }

    /// An array of numbers, or little-endian 32-bit floats in base64.
    var vector: [Float]? {
        if let text = stringValue {
            guard let data = Data(base64Encoded: text), data.count.isMultiple(of: 4) else { return nil }
            let floats = data.withUnsafeBytes { bytes in
                stride(from: 0, to: bytes.count, by: 4).map {
                    Float(bitPattern: UInt32(littleEndian: bytes.loadUnaligned(fromByteOffset: $0, as: UInt32.self)))
                }
            }
            return floats.allSatisfy(\.isFinite) ? floats : nil
        }
        guard let elements = arrayValue else { return nil }
        var vector: [Float] = []
        vector.reserveCapacity(elements.count)
        for element in elements {
            switch element {
            case .integer(let value): vector.append(Float(value))
            case .number(let value): vector.append(Float(value))
            case .null, .bool, .string, .array, .object: return nil
            }
        }
        return vector
    }
}
