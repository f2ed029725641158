import TextEncoding

/// Tells code from drawings, trees of files and the output of programs.
enum CodeText {
    private static let programs: Set<String> = [
        "$", "sudo", "git", "npm", "npx", "yarn", "pnpm", "pip", "pip3", "python", "python3", "node", "docker", "make",
        "cd",
        "curl", "wget", "brew", "apt", "apt-get", "go", "cargo", "swift", "mvn", "gradle", "kubectl", "export", "bash",
        "sh",
        "mkdir", "cp", "docker-compose", "helm", "terraform", "ruby", "gem", "bundle", "composer", "php",
    ]

    /// Written for a shell, by its language or, without one, by its first word.
    static func isShell(_ block: MarkdownDocument.CodeBlock) -> Bool {
        ["sh", "bash", "shell", "zsh", "console", "shell-session", "shellsession", "terminal"].contains(block.language)
            || (block.language.isEmpty && beginsWithProgram(block.code))
    }

    /// Code that a highlighter could colour: a command first, or lines that end as statements do.
    static func isCode(_ text: String) -> Bool {
        guard
            !text.unicodeScalars.contains(where: {
                (0x2190...0x21FF).contains($0.value) || (0x2500...0x259F).contains($0.value)
            })
        else { return false }
        if beginsWithProgram(text) { return true }
        let lines = text.split(separator: "\n").map(\.trimmed).filter { !$0.isEmpty }
        let statements = lines.count { line in
            line.hasSuffix(";") || line.hasSuffix("{") || line == "}" || line.hasSuffix("):")
                || line.hasPrefix("import ")
                || line.hasPrefix("let ") || line.hasPrefix("const ") || line.hasPrefix("def ")
                || line.hasPrefix("func ")
        }
        return statements > 0 && 3 * statements >= lines.count
    }

    private static func beginsWithProgram(_ text: String) -> Bool {
        let first = text.split(separator: "\n").map(\.trimmed).first { !$0.isEmpty && !$0.hasPrefix("#") } ?? ""
        let word = String(first.prefix { $0 != " " })
        return programs.contains(word) || (word.hasPrefix("./") && word.count > 2)
    }
}
