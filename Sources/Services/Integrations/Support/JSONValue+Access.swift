import AnalysisKit
import JSON

extension JSONValue {
    /// The value at a path of names joined by dots; nil if it is absent or null.
    func at(_ path: String) -> JSONValue? {
        path.split(separator: ".").reduce(Optional(self)) { $0?[String($1)] }.flatMap { $0 == .null ? nil : $0 }
    }

    /// A string that is not empty, or an integer as text.
    func text(_ path: String) -> String? {
        guard let value = at(path), value != "" else { return nil }
        return value.stringValue ?? value.integerValue.map { String($0) }
    }

    func list(_ path: String) -> [JSONValue] { at(path)?.arrayValue ?? [] }

    /// An object without the members that are nil.
    static func compact(_ members: KeyValuePairs<String, JSONValue?>) -> JSONValue {
        JSONValue(pairs: members.compactMap { name, value in value.map { (name, $0) } })
    }

    /// The members of an object in their order; none for other values.
    var pairs: [(name: String, value: JSONValue)] {
        guard case .object(let object) = self else { return [] }
        return object.members.map { ($0.name, $0.value) }
    }

    /// The members of both objects; those of the other one win.
    func merging(_ other: JSONValue) -> JSONValue { JSONValue(pairs: pairs + other.pairs) }

    /// An object with its texts and nested collections shortened until its JSON text fits. It keeps all its members.
    func fitted(toBytes limit: Int) -> JSONValue {
        let attempts = [(limit, limit), (limit / 2, 1_000), (4_096, 1_000), (1_024, 200), (256, 200), (256, 50)]
        var value = self
        for (bytes, count) in attempts + [(256, 20), (256, 5), (256, 0)] {
            value = JSONValue(pairs: value.pairs.map { ($0.name, $0.value.shortened(textBytes: bytes, count: count)) })
            if value.written().count <= limit { break }
        }
        return value
    }

    private func shortened(textBytes: Int, count: Int) -> JSONValue {
        switch self {
        // PostgreSQL cannot store U+0000.
        case .string(let text):
            .string(String(decoding: text.shortened(toBytes: textBytes).utf8.filter { $0 != 0 }, as: UTF8.self))
        case .array(let elements):
            .array(elements.prefix(count).map { $0.shortened(textBytes: textBytes, count: count) })
        case .object(let object):
            JSONValue(
                pairs: object.members.prefix(count).filter { !$0.name.utf8.contains(0) }.map {
                    ($0.name, $0.value.shortened(textBytes: textBytes, count: count))
                })
        case .null, .bool, .integer, .number: self
        }
    }
}

extension String {
    var json: JSONValue { .string(self) }
}
