import AnalysisKit

/// Follows the commands of a document through the project and finds those that need a file, a target or a script that
/// is not there.
///
/// It believes a document that makes a file, moves to a folder that it cannot see, or runs a build: what comes from
/// there on is only judged where it can be known.
struct CommandCheck {
    let project: ProjectFolder
    let limits: Limits
    private var made: Set<String> = []
    private var hasBuilt = false
    /// Where a reader may stand at the start of a code block: beside the document, at the project's root, or where an
    /// earlier block went.
    private var starts: [String]

    init(project: ProjectFolder, starts: [String], limits: Limits) {
        self.project = project
        self.starts = starts
        self.limits = limits
    }

    struct Problem {
        /// From 1, in the script.
        var line: Int
        /// What is missing, in a few words.
        var missing: String
        /// The missing file, if it is one.
        var path: String?
    }

    private static let scriptEndings = [
        ".sh", ".py", ".js", ".mjs", ".ts", ".rb", ".pl", ".php", ".swift", ".go", ".bash", ".r",
    ]
    private static let interpreters: Set<String> = [
        "python", "python3", "node", "bash", "sh", "zsh", "ruby", "perl", "php", "source", ".", "swift", "Rscript",
        "deno",
    ]
    private static let makers: Set<String> = [
        "cp", "mv", "touch", "mkdir", "ln", "tee", "tar", "unzip", "curl", "wget", "git",
    ]
    private static let builders: Set<String> = [
        "make", "cmake", "gcc", "g++", "cc", "clang", "go", "cargo", "npm", "yarn", "pnpm", "mvn", "gradle", "bazel",
        "./configure", "./gradlew", "./mvnw", "ninja", "meson", "swift", "autoreconf", "docker",
    ]

    /// The commands that work from none of the directories in which the reader may stand.
    mutating func problems(in script: String) -> [Problem] {
        var folders = starts
        var problems: [Problem] = []
        for command in ShellCommand.all(in: script) {
            let words = Self.withoutPreamble(command.words)
            guard let program = words.first else { continue }
            if program == "cd" || program == "pushd" {
                folders = words.count == 2 ? folders.compactMap { move(to: words[1], from: $0) } : []
                // After a move to an unknown place, later blocks cannot be judged either.
                let known = made.contains("git") || !folders.isEmpty ? starts : []
                starts = Array((known + folders.filter { !known.contains($0) }).prefix(8))
                continue
            }
            // Without a makefile or a `package.json` a directory says nothing about targets and scripts.
            let judged: [String?] = folders.filter { canJudge(program, in: $0) }.map { missing(words, from: $0) }
            if let first = judged.first ?? nil, !judged.contains(nil) {
                let path = words.first { first == "no file \($0)" }
                problems.append(Problem(line: command.line, missing: first, path: path))
            }
            noteMade(words)
            if Self.builders.contains(program) { hasBuilt = true }
        }
        return problems
    }

    private func canJudge(_ program: String, in folder: String) -> Bool {
        let files: [String] =
            program == "make"
            ? ["GNUmakefile", "makefile", "Makefile"]
            : ["npm", "pnpm", "yarn"].contains(program) ? ["package.json"] : ["."]
        return files.contains { project.presence(of: $0, from: folder) == .present }
    }

    /// Without settings of variables and programs that run another.
    private static func withoutPreamble(_ words: [String]) -> [String] {
        let wrappers: Set<String> = ["sudo", "time", "exec", "nohup", "env", "command"]
        return Array(
            words.drop { word in
                wrappers.contains(word)
                    || (word.firstIndex(of: "=").map { word[..<$0].allSatisfy { $0.isLetter || $0 == "_" } } ?? false)
            })
    }

    /// Nil for a folder that is not there: what follows `git clone` is usually called like the project itself.
    private func move(to path: String, from folder: String) -> String? {
        guard isPlain(path) else { return nil }
        if project.presence(of: path, from: folder) == .present { return project.join(folder, path) }
        return made.contains("git") ? folder : nil
    }

    private func isPlain(_ path: String) -> Bool {
        !path.isEmpty && !path.hasPrefix("/") && !path.hasPrefix("~") && !path.hasPrefix("-") && !path.contains("://")
            && path.allSatisfy { $0.isLetter || $0.isNumber || "._-/@+".contains($0) }
    }

    private mutating func noteMade(_ words: [String]) {
        guard let program = words.first else { return }
        if Self.makers.contains(program) { made.formUnion(words.dropFirst().map(Self.plainName)) }
        if program == "wget" || program == "curl" {
            made.formUnion(words.filter { $0.contains("://") }.compactMap { $0.split(separator: "/").last.map(String.init) })
        }
        if program == "git", words.count > 1, words[1] == "clone" { made.insert("git") }
        for (place, word) in words.enumerated() where [">", "-o", "--output", "-O", "--out"].contains(word) {
            if place + 1 < words.count { made.insert(Self.plainName(words[place + 1])) }
        }
    }

    private static func plainName(_ path: String) -> String { path.hasPrefix("./") ? String(path.dropFirst(2)) : path }

    /// What a command needs and does not find.
    private func missing(_ words: [String], from folder: String) -> String? {
        let program = words[0]
        let arguments = Array(words.dropFirst())
        func absent(_ path: String) -> String? {
            let name = Self.plainName(path)
            guard isPlain(path), !made.contains(name), !Self.isMadeByTools(name) else { return nil }
            let isAbsent = project.presence(of: path, from: folder) == .absent
            return isAbsent && !project.mayBeFilledLater(path, from: folder) ? "no file \(path)" : nil
        }
        func isScript(_ path: String) -> Bool { Self.scriptEndings.contains { path.lowercased().hasSuffix($0) } }
        if program.contains("/"), isScript(program) || (program.hasPrefix("./") && !hasBuilt) { return absent(program) }
        switch program {
        case _ where Self.interpreters.contains(program):
            // Behind `-c` or `-m` stands no file.
            guard let first = arguments.first, isScript(first) else { return nil }
            return absent(first)
        case "pip", "pip3":
            guard let mark = arguments.firstIndex(of: "-r"), mark + 1 < arguments.count else { return nil }
            return absent(arguments[mark + 1])
        case "cp" where arguments.count == 2: return absent(arguments[0])
        case "docker", "docker-compose", "kubectl":
            guard let mark = arguments.firstIndex(of: "-f"), mark + 1 < arguments.count, arguments[mark + 1] != "-",
                !arguments.contains("exec"), !arguments.contains("logs")
            else { return nil }
            return absent(arguments[mark + 1])
        case "make": return ProjectScripts(project: project, folder: folder, limits: limits).missingTarget(arguments)
        case "npm", "pnpm", "yarn":
            // Further arguments may select another package.
            guard arguments.count == 2, arguments[0] == "run", isPlain(arguments[1]) else { return nil }
            return ProjectScripts(project: project, folder: folder, limits: limits).missingScript(arguments[1])
        default: return nil
        }
    }

    /// Folders that builds and package managers fill.
    private static func isMadeByTools(_ path: String) -> Bool {
        let first = path.split(separator: "/").first.map(String.init) ?? ""
        return ["build", "dist", "target", "out", "bin", "node_modules", "venv", ".venv", "env", ".env"].contains(first)
            || first.hasPrefix(".build")
    }
}
