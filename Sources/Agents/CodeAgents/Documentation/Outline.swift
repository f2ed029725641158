import AgentRuntime
import AnalysisKit

/// The public declarations of a project in Markdown, as long as they find room.
struct Outline {
    struct Part {
        var name: String
        var symbols: [PublicSymbol]
    }

    let title: String
    /// In the order in which they are shown.
    let parts: [Part]

    /// What is left out, the least useful first, until the rest fits.
    private enum Detail: CaseIterable {
        case everything, withoutValues, typesAndFunctions, explainedTypes, types
    }

    /// The whole document, at most `limit` bytes; what had no room is counted at its end.
    func markdown(limit: Int) -> String {
        for detail in Detail.allCases {
            let text = markdown(detail)
            if text.utf8.count <= limit { return text }
        }
        // Even the types are too many: whole parts, as many as fit.
        var text = heading
        var left = parts.count
        for part in parts {
            let section = section(part, .types)
            guard text.utf8.count + section.utf8.count + 80 <= limit else { break }
            text += section
            left -= 1
        }
        return text + "\n\(Grouped.many(left, "more part")) had no room here.\n"
    }

    private var heading: String { "# Public interface of \(SafeMarkdown.text(title))\n" }

    private func markdown(_ detail: Detail) -> String {
        let text = heading + parts.map { section($0, detail) }.joined()
        let shown = parts.reduce(0) { $0 + $1.symbols.count { shows($0, detail) } }
        let left = parts.reduce(0) { $0 + $1.symbols.count } - shown
        return left == 0 ? text : text + "\n\(Grouped.many(left, "lesser declaration")) had no room here.\n"
    }

    private func section(_ part: Part, _ detail: Detail) -> String {
        var type = ""
        let lines = part.symbols.filter { shows($0, detail) }.map { symbol -> String in
            if symbol.container.isEmpty { type = symbol.kind == .type ? symbol.name : "" }
            let isBelow = !type.isEmpty && (symbol.container == type || symbol.container.hasPrefix("\(type)."))
            let depth = isBelow ? symbol.container.split(separator: ".").count : 0
            // A member that does not follow its type, as in an extension, names it.
            let owner = symbol.container.isEmpty || isBelow ? "" : "\(symbol.container): "
            let signature = SafeMarkdown.code((owner + symbol.signature).shortened(toBytes: 160))
            var line = "\(String(repeating: "  ", count: depth))- \(signature)"
            if detail != .types, let text = symbol.documentation {
                line += " " + SafeMarkdown.prose(SecretScanner.masked(DocComment.summary(text)).shortened(toBytes: 200))
            }
            return line
        }
        return lines.isEmpty ? "" : "\n## \(SafeMarkdown.text(part.name))\n\n\(lines.joined(separator: "\n"))\n"
    }

    private func shows(_ symbol: PublicSymbol, _ detail: Detail) -> Bool {
        switch detail {
        case .everything: true
        case .withoutValues: symbol.kind != .value
        case .typesAndFunctions: symbol.kind == .type || (symbol.kind == .function && symbol.container.isEmpty)
        case .explainedTypes, .types: symbol.kind == .type
        }
    }
}
