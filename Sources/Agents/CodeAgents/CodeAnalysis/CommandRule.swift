import AnalysisKit

/// Commands for a shell that no name in `CallRule` shows: in Node by whatever name a file calls the module for
/// processes, and between the marks by which Ruby and PHP run a text.
enum CommandRule {
    private static func call(_ pattern: String) -> CallRule {
        CallRule(
            "script.exec", [.javascript, .typescript], pattern, .high, cwe: 78, "Shell command",
            "The string is interpreted by a shell.", fix: "Use execFile or spawn with an argument list.",
            when: .notLiteral(argument: 0))
    }

    private static let onModule = [call("* . exec ("), call("* . execSync (")]
    private static let onRequirement = [call(") . exec ("), call(") . execSync (")]
    private static let direct = call("* (")

    private static let marks = Rule(
        id: "dangerous.shell-command", severity: .high, certainty: .likely, title: "Shell command built from strings",
        description: "The string is interpreted by a shell.",
        remediation: "Run the program directly with an argument list.",
        cwe: "CWE-78")

    static func matches(_ origins: ValueOrigins) -> [(rule: Rule, offset: Int)] {
        switch origins.view.file.language {
        case .javascript, .typescript, .unrecognised: scriptMatches(origins)
        case .ruby, .php: backtickMatches(origins)
        default: []
        }
    }

    private static func backtickMatches(_ origins: ValueOrigins) -> [(rule: Rule, offset: Int)] {
        let view = origins.view
        return (0..<view.count).compactMap { position in
            // A command begins an expression. Elsewhere the mark is part of a literal such as `%(see `#{x}`)`.
            guard view.kind(position) == .interpolation, view.bytes(position).first == Ascii.backtick,
                !view.isName(position - 1) || view.newlineBefore(position)
                    || ["echo", "return", "puts", "print", "if", "unless"].contains(view.text(position - 1)),
                let severity = CallSite.severity(ofCommand: origins.value(of: position..<(position + 1)))
            else { return nil }
            var rule = marks
            rule.severity = severity
            rule.isReachable = origins.value(of: position..<(position + 1)).origin == .untrusted
            return (rule, view.tokens[position].start)
        }
    }

    private static func scriptMatches(_ origins: ValueOrigins) -> [(rule: Rule, offset: Int)] {
        let view = origins.view
        var found: [(rule: Rule, offset: Int)] = []
        var names: Set<String> = []
        for position in 0..<view.count where view.kind(position) == .string && isModule(view.text(position)) {
            names.formUnion(self.names(before: position, in: view))
            let call = onRequirement.first { $0.matches(view, at: position + 1) }
            if let rule = call?.rated(origins, at: position + 1) { found.append((rule, view.tokens[position].start)) }
        }
        guard !names.isEmpty else { return found }
        let functions = names.intersection(["exec"]).union(wrappers(in: view))
        for position in 0..<view.count where view.isName(position) {
            let name = view.text(position)
            let calls = (names.contains(name) ? onModule : []) + (functions.contains(name) ? [direct] : [])
            let call = calls.first { $0.matches(view, at: position) }
            if let rule = call?.rated(origins, at: position) { found.append((rule, view.tokens[position].start)) }
        }
        return found
    }

    private static func isModule(_ literal: String) -> Bool {
        ["child_process", "node:child_process"].contains(literal.dropFirst().dropLast())
    }

    /// What a file calls the module, or takes out of it: `const cp = require(…)`, `import { exec } from …`.
    private static func names(before module: Int, in view: CodeView) -> Set<String> {
        var end = module - 1
        if view.symbol(end) == .openParenthesis, view.text(end - 1) == "require" { end -= 2 }
        guard [.equals, .from].contains(view.symbol(end)) else { return [] }
        guard view.symbol(end - 1) == .closeBrace, let open = view.partner(end - 1) else { return [view.text(end - 1)] }
        return Set((open..<end).filter(view.isName).map(view.text))
    }

    /// Names such as that in `const run = util.promisify(exec)`.
    private static func wrappers(in view: CodeView) -> [String] {
        (0..<view.count).compactMap { position -> String? in
            guard view.isName(position), view.text(position) == "promisify", let end = view.partner(position + 1),
                view.text(end - 1) == "exec"
            else { return nil }
            let start = view.symbol(position - 1) == .dot ? position - 2 : position
            return view.symbol(start - 1) == .equals ? view.text(start - 2) : nil
        }
    }
}
