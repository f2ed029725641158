import AnalysisKit
import TextEncoding

extension Manifest {
    /// `requirements.txt`: one requirement a line, options and comments aside.
    static func requirements(_ file: SourceFile) -> [Dependency] {
        lines(of: file).compactMap { line in
            let text = withoutComment(line.text)
            guard !text.isEmpty, !text.hasPrefix("-") else { return nil }
            // Hashes and other options follow the requirement, often on continuation lines.
            let requirement = text.firstRange(of: " --").map { text[..<$0.lowerBound] } ?? text[...]
            return pythonDependency(requirement.prefix { $0 != "\\" }.trimmed, line: line.number)
        }
    }

    /// `name[extra] >= 1.0, < 2 ; marker`, or `name @ url`.
    static func pythonDependency(_ text: String, line: Int) -> Dependency? {
        let plain = text.halves(at: ";").map { $0.0 } ?? text
        let name = plain.prefix { $0.isLetter || $0.isNumber || $0 == "-" || $0 == "_" || $0 == "." }
        guard let first = name.first, first.isLetter || first.isNumber else { return nil }
        var requirement = plain.dropFirst(name.count).trimmed
        if requirement.hasPrefix("["), let (_, behind) = requirement.halves(at: "]") { requirement = behind.trimmed }
        if requirement.hasPrefix("("), requirement.hasSuffix(")") {
            requirement = requirement.dropFirst().dropLast().trimmed
        }
        let pin: Dependency.Pin
        // A URL names a revision behind a further `@`, or one archive.
        if let (_, location) = requirement.halves(at: "/") {
            pin =
                location.contains("@") || [".whl", ".zip", ".tar.gz"].contains(where: { location.contains($0) })
                ? .exact : .none
        } else if requirement.hasPrefix("==") && !requirement.contains("*") {
            pin = .exact
        } else if requirement.contains("<") || requirement.contains("~=") || requirement.contains("==") {
            pin = .range
        } else {
            pin = .none
        }
        return Dependency(
            ecosystem: .python, name: String(name), requirement: requirement, pin: pin, line: line,
            isFetchedInPlain: isPlain(requirement))
    }

    static func withoutComment(_ line: String) -> String {
        // A `#` inside a URL has no blank before it.
        if line.trimmed.hasPrefix("#") { return "" }
        guard let range = line.firstRange(of: " #") else { return line.trimmed }
        return line[..<range.lowerBound].trimmed
    }
}
