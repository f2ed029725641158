import JSON

/// A JSON document as indented text for people. Fields without a value are left out.
enum Outline {
    private static let indent = "  "
    private static let timeUnits: [(seconds: Double, name: String)] = [(86_400, "d"), (3_600, "h"), (60, "min")]

    static func text(_ document: JSONValue) -> String { lines(of: document).joined(separator: "\n") }

    /// In the largest unit that leaves a whole number.
    static func duration(seconds: Double) -> String {
        for unit in timeUnits
        where seconds >= unit.seconds && seconds.truncatingRemainder(dividingBy: unit.seconds) == 0 {
            return "\(Terminal.figure(seconds / unit.seconds)) \(unit.name)"
        }
        return seconds < 1 && seconds > 0 ? "\(Terminal.figure(seconds * 1_000)) ms" : "\(Terminal.figure(seconds)) s"
    }

    private static func lines(of value: JSONValue) -> [String] {
        switch value {
        case .object(let object):
            let fields = object.members.filter { !isEmpty($0.value) }.map { field(named: $0.name, $0.value) }
            let width = fields.filter { !$0.isBlock }.map(\.label.count).max() ?? 0
            return fields.flatMap { field -> [String] in
                guard !field.isBlock else { return ["\(field.label):"] + field.lines.map { indent + $0 } }
                let padding = String(repeating: " ", count: width - field.label.count)
                return [field.label + padding + indent + field.lines.joined()]
            }
        case .array(let items) where isNested(value):
            return items.flatMap { item in
                lines(of: item).enumerated().map { ($0.offset == 0 ? "- " : indent) + $0.element }
            }
        case .array, .null, .bool, .integer, .number, .string:
            return TaskPrinting.plain(value).split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
        }
    }

    private static func field(named name: String, _ value: JSONValue) -> (label: String, lines: [String], isBlock: Bool)
    {
        var words = name.split(separator: "_")
        var text = lines(of: value)
        if words.count > 1, let number = value.numberValue, let unit = words.last, let shown = quantity(number, unit) {
            words.removeLast()
            text = [shown]
        }
        return (words.joined(separator: " "), text, isNested(value) || text.count > 1)
    }

    private static func quantity(_ number: Double, _ unit: Substring) -> String? {
        switch unit {
        case "seconds": duration(seconds: number)
        case "milliseconds", "ms": duration(seconds: number / 1_000)
        case "bytes": Int(exactly: number).map(Terminal.size)
        case "usd": "\(TaskPrinting.plain(.number(number))) USD"
        default: nil
        }
    }

    private static func isNested(_ value: JSONValue) -> Bool {
        value.objectValue != nil || value.arrayValue?.contains { $0.objectValue != nil || $0.arrayValue != nil } == true
    }

    private static func isEmpty(_ value: JSONValue) -> Bool {
        value == .null || value == "" || value.arrayValue?.isEmpty == true || value.objectValue?.isEmpty == true
    }
}
