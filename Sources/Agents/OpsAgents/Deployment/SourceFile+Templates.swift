import AnalysisKit

extension SourceFile {
    var hasTemplateExtension: Bool {
        [".template", ".tmpl", ".tpl", ".j2", ".jinja", ".jinja2", ".erb", ".in"].contains { path.hasSuffix($0) }
    }

    /// Whether this is a YAML template, or a Compose file with a second extension such as `compose.yml.prod`.
    var isYAMLVariant: Bool {
        let parts = (path.split(separator: "/").last ?? "").split(separator: ".")
        guard language == .text, let last = parts.last, parts.contains("yml") || parts.contains("yaml") else {
            return false
        }
        let isLeftover = ["bak", "old", "orig", "rej", "patch", "diff", "disabled"].contains(last)
        return hasTemplateExtension || (parts[0].contains("compose") && !isLeftover)
    }

    /// Whether a template action uses what only Helm defines. Annotations of alerts are Go templates too, but without these.
    var usesHelmObjects: Bool {
        let names: [String] = [
            ".Values.", ".Values ", ".Release.", ".Chart.", ".Capabilities.", ".Files.", "include \"",
        ]
        return bytes.split(separator: Ascii.newline).contains { line in
            guard let start = ByteSearch.first(Array("{{".utf8), in: line) else { return false }
            let rest: ArraySlice<UInt8> = line.dropFirst(start)
            let end: Int = rest.lastIndex(of: Ascii.closeBrace) ?? rest.endIndex
            return names.contains { ByteSearch.contains($0, in: rest[..<end]) }
        }
    }

    /// Whether a Go, Jinja or ERB template decides the file's structure. Only meaningful for a file that is not valid YAML.
    var hasTemplateStatements: Bool {
        let isInTemplates: Bool = path.split(separator: "/").dropLast().contains("templates")
        return bytes.split(separator: Ascii.newline).contains { line in
            let text: ArraySlice<UInt8> = line.drop(while: Ascii.isSpace)
            return text.starts(with: "{%".utf8) || text.starts(with: "<%".utf8) || line.starts(with: "{{".utf8)
                || (isInTemplates && ByteSearch.contains("{{", in: text))
        }
    }
}
