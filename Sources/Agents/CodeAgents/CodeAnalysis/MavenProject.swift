import AnalysisKit
import TextEncoding

/// The properties and dependencies of a `pom.xml`.
final class MavenProject: XMLHandler {
    private struct Entry {
        var fields: [String: String] = [:]
        var line: Int
        /// Listed under `dependencyManagement`.
        var isManaged: Bool

        var name: String { [fields["groupId"], fields["artifactId"]].compactMap { $0 }.joined(separator: ":") }
    }

    private(set) var properties: [String: String] = [:]
    private var entries: [Entry] = []
    private var elements: [String] = []
    private var text = ""

    /// Bounds the expansion of properties that refer to each other.
    private static let substitutions = 16

    init(_ file: SourceFile, interrupt: Interrupt) throws(AgentError) {
        try XMLEvents.read(file.bytes, named: file.path, for: self, interrupt: interrupt)
    }

    /// - Parameter inherited: the properties of the parent projects.
    func dependencies(inheriting inherited: [String: String]) -> [Dependency] {
        let properties = inherited.merging(properties) { _, own in own }
        let managed = Set(entries.filter(\.isManaged).map(\.name))
        return entries.compactMap { entry in
            // The managed entry stands for it.
            if entry.fields["version"] == nil, !entry.isManaged, managed.contains(entry.name) { return nil }
            let version = Self.expand(entry.fields["version"] ?? "", properties)
            let isOpen = ["LATEST", "RELEASE"].contains(version) || version.hasSuffix(",)")
            // Without a version the parent decides.
            return Dependency(
                ecosystem: .maven, name: Self.expand(entry.name, properties), requirement: version,
                pin: isOpen ? .none : version.contains(",") ? .range : .exact, line: entry.line)
        }
    }

    private static func expand(_ text: String, _ properties: [String: String]) -> String {
        var text = text
        for _ in 0..<substitutions {
            guard let open = text.firstRange(of: "${"), let close = text[open.upperBound...].firstIndex(of: "}"),
                let value = properties[String(text[open.upperBound..<close])]
            else { break }
            text.replaceSubrange(open.lowerBound...close, with: value.prefix(200))
        }
        return text
    }

    func begin(_ element: String, _ attributes: [String: String], line: Int) {
        if element == "dependency", elements.last == "dependencies" {
            entries.append(Entry(line: line, isManaged: elements.dropLast().last == "dependencyManagement"))
        }
        elements.append(element)
        text = ""
    }

    func take(text: String) { self.text += text }

    func end(_ element: String) {
        elements.removeLast()
        if elements.suffix(2) == ["dependencies", "dependency"] {
            entries[entries.count - 1].fields[element] = text.trimmed
        } else if elements == ["project", "properties"] {
            properties[element] = text.trimmed
        } else if ["version", "groupId"].contains(element) {
            let key = "project.\(element)"
            if elements == ["project"] || (elements == ["project", "parent"] && properties[key] == nil) {
                properties[key] = text.trimmed
            }
        }
        text = ""
    }
}
