import AgentRuntime
import AnalysisKit
import TextEncoding

extension DocumentNode {
    /// Single values as texts by name: labels, selectors, annotations.
    var texts: [String: String] {
        Dictionary(members.compactMap { member in member.value.text.map { (member.name, $0) } }) { first, _ in first }
    }

    /// The texts of a sequence, or the one text that stands for it.
    var textElements: [String] { text.map { [$0] } ?? elements.compactMap(\.text) }

    /// Equal but for where it stands.
    func says(sameAs other: DocumentNode) -> Bool {
        switch (value, other.value) {
        case (.sequence(let left), .sequence(let right)):
            left.count == right.count && zip(left, right).allSatisfy { $0.says(sameAs: $1) }
        case (.mapping(let left), .mapping(let right)):
            left.count == right.count
                && left.allSatisfy { member in other[member.name]?.says(sameAs: member.value) ?? false }
        case (.null, .null): true
        case (.null, _), (.bool, _), (.number, _), (.string, _), (.sequence, _), (.mapping, _):
            text != nil && text == other.text
        }
    }
}

/// The YAML and JSON files of one kind among the sources, and what became of the others that look like them.
struct DocumentFiles {
    struct Opened {
        let file: SourceFile
        let documents: [DocumentNode]
    }

    private(set) var opened: [Opened] = []
    /// What cannot be read, and what was left out. Whoever knows the kind counts the files.
    private(set) var lint = Lint()

    private static let malformed = DeploymentRule(
        "deployment.malformed", .reliability, .high, "A file that cannot be read",
        "Whatever is to use this file will refuse it.", fix: "Correct the syntax where the parser stopped.")

    /// - Parameter isOfKind: asked before a file is parsed, so that it must be quick.
    init(_ sources: Sources, where isOfKind: (SourceFile) -> Bool) throws(AgentError) {
        var templates: [String] = []
        for file in sources.files {
            guard file.language == .yaml || file.language == .json || file.isYAMLVariant, isOfKind(file) else { continue }
            try sources.interrupt.check()
            let hasBraces = ByteSearch.contains("{{", in: file.bytes)
            if file.hasTemplateExtension || (hasBraces && file.path.split(separator: "/").dropLast().contains("templates")) {
                templates.append(file.path)
                continue
            }
            do throws(AgentError) {
                let documents = try DocumentNode.read(file.bytes, named: file.path, limits: sources.limits)
                opened.append(Opened(file: file, documents: documents.map(\.merged)))
            } catch {
                let (line, reason) = Self.place(of: error)
                // `${{ }}` is an expression of GitHub Actions, in a file that has to be valid as it is.
                if file.hasTemplateStatements || (hasBraces && !ByteSearch.contains("${{", in: file.bytes)) {
                    templates.append(file.path)
                    continue
                }
                lint.remarks.append(Remark(Self.malformed, file, line: line, masked: reason))
            }
        }
        if let example = templates.first {
            lint.notes = [
                "\(Grouped.many(templates.count, "template")) not read: render them first, as with `helm template`."
            ]
            lint.uncheckedParts = [
                "\(Grouped.many(templates.count, "unrendered template")) (\(example)\(templates.count > 1 ? ", …" : ""))"
            ]
        }
    }

    /// The parser says `12:3: error: …`, or `… in line 12, column 3` further down. It also quotes the file, which may
    /// hold a credential, so that only its first line is shown.
    private static func place(of error: AgentError) -> (line: Int, reason: String) {
        guard case .unreadable(_, let reason) = error else { return (1, "\(error)") }
        let first = reason.prefix { $0 != "\n" }
        let line = first.split(separator: ":").lazy.compactMap { Int($0.trimmed) }.first
        let later = reason.split(separator: " in line ").dropFirst().first.flatMap { Int($0.prefix { $0.isNumber }) }
        return (line ?? later ?? 1, String(first))
    }
}
