import Foundation
import Yams

/// One YAML mapping, read strictly: a key that nobody asks for is an error, so a typo cannot switch a check off.
///
/// Every method throws `DrillError.invalid`, with file and line. One without a default requires its key.
final class Fields {
    private let node: Yams.Node
    private let file: String
    private var known: Set<String> = []

    private init(_ node: Yams.Node, file: String) {
        self.node = node
        self.file = file
    }

    static func read<Value>(file: String, _ body: (Fields) throws -> Value) throws -> Value {
        guard let text = try? String(contentsOfFile: file, encoding: .utf8) else {
            throw DrillError.invalid(file: file, line: nil, problem: "cannot be read")
        }
        return try read(text, named: file, body)
    }

    static func read<Value>(_ text: String, named file: String, _ body: (Fields) throws -> Value) throws -> Value {
        do {
            return try Fields(Yams.compose(yaml: text) ?? [:], file: file).read(body)
        } catch let error as YamlError {
            throw DrillError.invalid(file: file, line: nil, problem: "is not YAML: \(error)")
        }
    }

    private func read<Value>(_ body: (Fields) throws -> Value) throws -> Value {
        guard node.mapping != nil else { throw problem("expected a mapping") }
        let value = try body(self)
        if let key = keys.first(where: { !known.contains($0) }) {
            throw problem("unknown key \(key); valid keys: \(known.sorted().joined(separator: ", "))", at: key)
        }
        return value
    }

    var keys: [String] { node.mapping?.keys.map { $0.string ?? "" } ?? [] }

    func has(_ key: String) -> Bool { value(key) != nil }

    func problem(_ text: String, at key: String? = nil) -> DrillError {
        let place = node.mapping?.keys.first { $0.string == key } ?? node
        return .invalid(file: file, line: place.mark?.line, problem: text)
    }

    func text(_ key: String) throws -> String {
        try scalar(key, "a text", nil) { $0.trimmingCharacters(in: .whitespacesAndNewlines) }
    }

    func number<Number: LosslessStringConvertible & Comparable>(
        _ key: String, _ range: ClosedRange<Number>, default standard: Number? = nil
    ) throws -> Number {
        try scalar(key, "a number from \(range.lowerBound) to \(range.upperBound)", standard) { text in
            Number(text).flatMap { range.contains($0) ? $0 : nil }
        }
    }

    func optionalNumber<Number: LosslessStringConvertible & Comparable>(
        _ key: String, _ range: ClosedRange<Number>
    ) throws -> Number? {
        has(key) ? try number(key, range) : nil
    }

    func choice<Choice: RawRepresentable<String> & CaseIterable>(
        _ key: String, default standard: Choice? = nil
    ) throws -> Choice {
        try scalar(key, "one of " + Choice.allCases.map(\.rawValue).joined(separator: ", "), standard, Choice.init)
    }

    func texts(_ key: String) throws -> [String] {
        guard let items = value(key)?.sequence, !items.isEmpty, items.allSatisfy({ $0.scalar != nil }) else {
            throw problem("\(key) must be a list of names", at: key)
        }
        return items.compactMap(\.string)
    }

    /// A mapping that another program will check, as JSON.
    func json(_ key: String) throws -> String {
        guard let object = value(key)?.any as? [String: Any], JSONSerialization.isValidJSONObject(object) else {
            throw problem("\(key) must be a mapping", at: key)
        }
        return String(decoding: try JSONSerialization.data(withJSONObject: object), as: UTF8.self)
    }

    /// One that is left out is empty.
    func section<Value>(_ key: String, _ body: (Fields) throws -> Value) throws -> Value {
        try Fields(value(key) ?? [:], file: file).read(body)
    }

    /// One that is left out is empty.
    func list<Value>(_ key: String, _ body: (Fields) throws -> Value) throws -> [Value] {
        guard let items = (value(key) ?? []).sequence else { throw problem("\(key) must be a list", at: key) }
        return try items.map { try Fields($0, file: file).read(body) }
    }

    private func value(_ key: String) -> Yams.Node? {
        known.insert(key)
        return node.mapping?.first { $0.key.string == key }?.value
    }

    private func scalar<Value>(
        _ key: String, _ expected: String, _ standard: Value?, _ parse: (String) -> Value?
    ) throws -> Value {
        guard let found = value(key) else {
            guard let standard else { throw problem("\(key) is missing: \(expected)") }
            return standard
        }
        guard let text = found.scalar?.string, let value = parse(text) else {
            throw problem("\(key) must be \(expected)", at: key)
        }
        return value
    }
}
