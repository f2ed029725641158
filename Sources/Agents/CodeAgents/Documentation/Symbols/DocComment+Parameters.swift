import AnalysisKit
import TextEncoding

extension DocComment {
    /// The parameters that a doc comment explains, as it names them.
    static func parameters(in text: String, _ language: Language) -> [String] {
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
        switch language {
        case .swift: return swiftParameters(lines)
        case .java, .javascript, .typescript: return lines.compactMap(taggedParameter)
        case .python: return pythonParameters(lines)
        default: return []
        }
    }

    /// `- Parameter name: …`, and the list below `- Parameters:`.
    private static func swiftParameters(_ lines: [String]) -> [String] {
        var names: [String] = []
        var list: (outer: Int, inner: Int?)?
        for line in lines {
            let content = line.trimmed
            guard content.hasPrefix("- ") else { continue }
            let indent = line.prefix { $0 == " " }.count
            let item = content.dropFirst(2).trimmed
            if let open = list, indent > open.outer {
                list?.inner = open.inner ?? indent
                if indent == open.inner ?? indent, let (name, _) = item.halves(at: ":") { names.append(name.trimmed) }
                continue
            }
            list = nil
            if item.lowercased().hasPrefix("parameters:") {
                list = (outer: indent, inner: nil)
            } else if item.lowercased().hasPrefix("parameter "), let (name, _) = item.halves(at: ":") {
                names.append(name.dropFirst("parameter ".count).trimmed)
            }
        }
        return names.map { $0.filter { $0 != "`" } }
    }

    /// `@param {Type} [name.part=default] …` of JSDoc, and `@param name …` of Javadoc.
    private static func taggedParameter(_ line: String) -> String? {
        let content = line.trimmed
        guard content.hasPrefix("@param ") else { return nil }
        var rest = content.dropFirst("@param ".count).trimmed[...]
        if rest.first == "{" {
            var depth = 0
            rest = rest.drop { character in
                if character == "{" { depth += 1 }
                if character == "}" { depth -= 1 }
                return depth > 0
            }.dropFirst()
        }
        let word = rest.trimmed.prefix { $0 != " " && $0 != "=" && $0 != "." && $0 != "]" && $0 != "\t" }
        let name = word.filter { $0 != "[" }
        // `<T>` is a parameter of the type, and `(String)` a type in the wrong brackets.
        return name.first.map { "<-(".contains($0) } ?? true ? nil : name
    }

    /// The forms of Sphinx, Google and numpy.
    private static func pythonParameters(_ lines: [String]) -> [String] {
        var names: [String] = []
        var section: (outer: Int, inner: Int?)?
        var isNumpy = false
        for (place, line) in lines.enumerated() {
            let content = line.trimmed
            guard !content.isEmpty else { continue }
            let indent = line.prefix { $0 == " " }.count
            if content.hasPrefix(":param ") {
                let words = content.dropFirst().prefix { $0 != ":" }.split(separator: " ")
                if let name = words.last, words.count > 1 { names.append(String(name)) }
            } else if ["Args:", "Arguments:", "Parameters:"].contains(content) {
                section = (outer: indent, inner: nil)
                isNumpy = false
            } else if content == "Parameters", lines[(place + 1)...].first?.trimmed.hasPrefix("---") == true {
                section = (outer: indent, inner: nil)
                isNumpy = true
            } else if let open = section {
                if isNumpy {
                    let isHeading = lines[(place + 1)...].first?.trimmed.hasPrefix("---") == true
                    if isHeading { section = nil }
                    if !isHeading, indent == open.outer, !content.hasPrefix("---") {
                        names += (content.halves(at: ":")?.0 ?? content).split(separator: ",").map(\.trimmed)
                    }
                } else if indent <= open.outer {
                    section = nil
                } else {
                    section?.inner = open.inner ?? indent
                    if indent == open.inner ?? indent, let (head, _) = content.halves(at: ":") {
                        names.append(head.prefix { $0 != "(" && $0 != " " }.trimmed)
                    }
                }
            }
        }
        return names.map { $0.filter { $0 != "*" && $0 != "\\" && $0 != "`" } }.filter { name in
            // A word in capitals begins a remark, such as `Default: None`.
            name.first?.isUppercase == false && name.allSatisfy { $0.isLetter || $0.isNumber || $0 == "_" }
        }
    }
}
