import JSON

/// The values in force, as `SettingReader` has read them, with secrets masked.
struct EffectiveSettings: Sendable {
    static let mask = "\"***\""
    /// YAML would not read these as text.
    private static let keywords: Set<String> = ["true", "false", "yes", "no", "on", "off", "y", "n", "null"]

    private let keys: [String]
    /// YAML by key.
    var values: [String: String] = [:]

    /// - Parameter keys: all settings, in the order of printing.
    init(keys: [String] = []) { self.keys = keys }

    /// A configuration file that reads back as the same settings.
    var yaml: String { lines(of: keys.filter { values[$0] != nil }, depth: 0).joined(separator: "\n") }

    /// Quotes all text but a single word.
    static func scalar(_ text: String) -> String {
        let isWord =
            text.first?.isLetter == true
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "_-".contains($0)) }
        return isWord && !keywords.contains(text.lowercased()) ? text : quoted(text)
    }

    static func list(_ items: [String]) -> String { "[\(items.map(quoted).joined(separator: ", "))]" }

    private static func quoted(_ text: String) -> String {
        String(decoding: JSONValue.string(text).written(), as: UTF8.self)
    }

    /// - Parameter keys: they have the same first `depth` parts.
    private func lines(of keys: [String], depth: Int) -> [String] {
        let indent = String(repeating: "  ", count: depth)
        let sections = Dictionary(grouping: keys) { $0.split(separator: ".")[depth] }
        var lines: [String] = []
        for key in keys {
            let parts = key.split(separator: ".")
            if parts.count == depth + 1, let value = values[key] {
                let separator = value.isEmpty || value.hasPrefix("\n") ? "" : " "
                lines.append("\(indent)\(parts[depth]):\(separator)\(value)")
            } else if let section = sections[parts[depth]], section.first == key {
                lines.append("\(indent)\(parts[depth]):")
                lines += self.lines(of: section, depth: depth + 1)
            }
        }
        return lines
    }
}
