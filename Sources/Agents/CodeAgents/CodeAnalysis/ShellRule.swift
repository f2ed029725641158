import AnalysisKit

/// Dangerous lines in shell scripts, where words and not calls tell.
enum ShellRule {
    private static let piped = Rule(
        id: "dangerous.shell.piped-download", severity: .medium, certainty: .likely,
        title: "Unverified download executed",
        description: "Anyone who controls that URL can run code here.",
        remediation: "Download to a file, check its hash, then run it.", cwe: "CWE-494")
    private static let eval = Rule(
        id: "dangerous.shell.eval", severity: .info, certainty: .likely, title: "Dynamic code evaluation",
        description: "An attacker who controls the variables can run commands.",
        remediation: "Use arrays and quote their expansion.", cwe: "CWE-78")
    private static let worldWritable = Rule(
        id: "dangerous.shell.world-writable", severity: .medium, certainty: .likely,
        title: "World-writable permissions", description: "Every user of the machine may change it.",
        remediation: "Grant only the required permissions, to the owner or a group.", cwe: "CWE-732")

    static func matches(in view: CodeView) -> [(rule: Rule, offset: Int)] {
        guard view.file.language == .shell else { return [] }
        var found: [(rule: Rule, offset: Int)] = []
        var position = 0
        while position < view.count {
            // One command line: from here to the next line's first token.
            var end = position + 1
            while end < view.count, !view.newlineBefore(end) { end += 1 }
            if let rule = rule(for: view, line: position..<end) { found.append((rule, view.tokens[position].start)) }
            position = end
        }
        return found
    }

    private static func rule(for view: CodeView, line: Range<Int>) -> Rule? {
        let words = line.prefix(200).map { view.text($0) }
        if words.first == "eval", words.contains(where: { $0.contains("$") }) {
            var rule = eval
            // Most scripts evaluate what they or their tools wrote; their arguments come from elsewhere.
            let text = words.joined()
            if ["$1", "$2", "$@", "$*", "${1"].contains(where: { text.contains($0) }), !text.contains("$(") {
                rule.severity = .medium
            }
            return rule
        }
        if let download = words.firstIndex(where: { $0 == "curl" || $0 == "wget" }),
            let pipe = words[download...].firstIndex(of: "|")
        {
            let rest = words[(pipe + 1)...].drop { $0 == "sudo" || $0 == "-" || $0 == "E" }
            // With a script, `-c` or `-m` the interpreter has its own program, and the download is only data.
            let options = rest.dropFirst().prefix { ![")", ";", "&&", "||", ">", "|"].contains($0) }
            let hasProgram = options.first { $0 != "-" }.map { !["s", "x", "e", "2"].contains($0) } ?? false
            if let runner = rest.first, ["sh", "bash", "zsh", "python", "python3", "perl"].contains(runner), !hasProgram
            {
                return piped
            }
        }
        if words.first == "chmod" || words.first == "sudo", words.contains("chmod"),
            words.contains(where: { $0 == "777" || $0 == "0777" || $0 == "666" })
        {
            return worldWritable
        }
        return nil
    }
}
