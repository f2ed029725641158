import Integrations
import JSON
import TextEncoding

/// Templates: JSON whose strings may contain `{{path.to.value}}`. There are no conditions, loops or functions.
enum Template {
    private enum Part {
        case literal(Substring)
        case placeholder(String)
    }

    /// The most that the placeholders of one template may insert together.
    static let maximumInsertedBytes = 2 << 20

    /// Nil if a placeholder is not closed.
    private static func parts(of text: String) -> [Part]? {
        var (parts, rest) = ([Part](), text[...])
        while let open = rest.firstRange(of: "{{") {
            guard let close = rest[open.upperBound...].firstRange(of: "}}") else { return nil }
            if open.lowerBound > rest.startIndex { parts.append(.literal(rest[..<open.lowerBound])) }
            parts.append(.placeholder(rest[open.upperBound..<close.lowerBound].trimmed))
            rest = rest[close.upperBound...]
        }
        return rest.isEmpty ? parts : parts + [.literal(rest)]
    }

    /// The path, if the value is a string that consists of one placeholder. It keeps the type of what it stands for.
    static func solePath(_ value: JSONValue) -> String? {
        guard let parts = value.stringValue.flatMap(parts), parts.count == 1, case .placeholder(let path) = parts[0]
        else { return nil }
        return path
    }

    static func isPlaceholder(_ value: JSONValue) -> Bool { solePath(value) != nil }

    static func hasPlaceholders(_ value: JSONValue) -> Bool {
        value.stringValue?.contains("{{")
            ?? (value.arrayValue ?? value.members.map(\.value)).contains(where: hasPlaceholders)
    }

    /// Finds placeholders that are malformed, or name something that none of the examples has.
    static func faults(in value: JSONValue, named name: String, examples: [JSONValue]) -> [FieldFault] {
        guard let text = value.stringValue else {
            let children =
                value.arrayValue?.enumerated().map { ("\(name)[\($0)]", $1) }
                ?? value.members.map { ("\(name).\($0)", $1) }
            return children.flatMap { faults(in: $1, named: $0, examples: examples) }
        }
        guard let parts = parts(of: text) else { return [FieldFault(name, "has {{ without }}")] }
        return parts.compactMap { part in
            guard case .placeholder(let path) = part else { return nil }
            return objection(to: path, examples: examples).map { FieldFault(name, $0) }
        }
    }

    static func objection(to path: String, examples: [JSONValue]) -> String? {
        let names = path.split(separator: ".", omittingEmptySubsequences: false).map(String.init)
        guard names.allSatisfy({ !$0.isEmpty && $0.allSatisfy { $0.isLetter || $0.isNumber || "_-".contains($0) } })
        else {
            return "\"\(path.prefix(80))\" is not a path of names and dots"
        }
        var places = examples
        for (depth, name) in names.enumerated() {
            if places.contains([:]) { return nil }
            let next = places.compactMap { $0.arrayValue != nil && Int(name) != nil ? $0[0] ?? [:] : $0[name] }
            guard !next.isEmpty else {
                let known = Set(places.flatMap(\.members).map(\.name)).sorted().joined(separator: ", ")
                let parent = depth == 0 ? "paths start with" : "\(names[..<depth].joined(separator: ".")) has"
                return "\(path) does not exist; \(parent) \(known.isEmpty ? "no fields" : known)"
            }
            places = next
        }
        return nil
    }

    static func value(at path: String, in context: JSONValue) -> JSONValue {
        path.split(separator: ".").reduce(context) { value, name in
            value[String(name)] ?? Int(name).flatMap { value[$0] } ?? .null
        }
    }

    static func text(of value: JSONValue) -> String {
        switch value {
        case .null: ""
        case .string(let text): text
        case .array(let elements) where elements.allSatisfy({ $0.stringValue != nil }):
            value.texts.joined(separator: ", ")
        case .bool, .integer, .number, .array, .object: String(decoding: value.written(), as: UTF8.self)
        }
    }

    /// Measures what rendering would insert, one value at a time, and stops at the limit.
    /// - Returns: the number of bytes.
    @discardableResult
    static func checkSize(of template: JSONValue, with context: JSONValue) throws(AutomationError) -> Int {
        var bytes = 0
        for path in paths(in: template) {
            bytes += value(at: path, in: context).written().count
            guard bytes <= maximumInsertedBytes else {
                throw .invalid(
                    "template",
                    "inserts more than \(maximumInsertedBytes >> 20) MiB at {{\(path)}}; use fewer or smaller values")
            }
        }
        return bytes
    }

    static func paths(in template: JSONValue) -> [String] {
        guard let text = template.stringValue else {
            return (template.arrayValue ?? template.members.map(\.value)).flatMap { paths(in: $0) }
        }
        return (parts(of: text) ?? []).compactMap { part in
            guard case .placeholder(let path) = part else { return nil }
            return path
        }
    }

    /// Values are inserted once, so a placeholder inside a value stays text.
    static func render(_ template: JSONValue, with context: JSONValue) -> JSONValue {
        if let path = solePath(template) { return value(at: path, in: context) }
        switch template {
        case .string(let source): return .string(renderText(source, with: context))
        case .array(let elements): return .array(elements.map { render($0, with: context) })
        case .object: return JSONValue(pairs: template.members.map { ($0.name, render($0.value, with: context)) })
        case .null, .bool, .integer, .number: return template
        }
    }

    static func renderText(
        _ source: String, with context: JSONValue, escape: (_ path: String, _ text: String) -> String = { $1 }
    ) -> String {
        (parts(of: source) ?? [.literal(source[...])]).map { part in
            switch part {
            case .literal(let text): String(text)
            case .placeholder(let path): escape(path, text(of: value(at: path, in: context)))
            }
        }.joined()
    }

    /// The parameters of an action. In Markdown, values stay text.
    static func render(_ template: JSONValue, for fields: [Field], with context: JSONValue) -> JSONValue {
        JSONValue(
            pairs: template.members.map { name, value in
                switch (fields.first { $0.name == name }?.kind, value.stringValue) {
                case (.markdown, let source?): (name, .string(renderText(source, with: context, escape: markdown)))
                case (.text, let source?):
                    (
                        name,
                        isPlaceholder(value) && render(value, with: context) == .null
                            ? .null : .string(renderText(source, with: context))
                    )
                default: (name, render(value, with: context))
                }
            })
    }

    private static func markdown(_ path: String, _ text: String) -> String {
        switch path {
        case "task.url": text
        // In the middle of a line, its code blocks would stop being code.
        case "task.report": "\n\n\(MarkdownText.withoutLinks(text))\n\n"
        default: MarkdownText.escaped(text)
        }
    }
}
