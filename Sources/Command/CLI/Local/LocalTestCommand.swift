import AgentRuntime
import FoundationEssentials
import JSON
import Node

/// The command of `amas run --test`, with what it needs of this machine.
struct LocalTestCommand {
    static let setting = "sandbox.commands"
    private static let environmentNames = [".venv", "venv", "env", ".env", ".conda"]
    private static let systemSearchPath = ["/usr/local/bin", "/usr/bin", "/bin"]
    private static let shellWords: Set<Substring> = [
        "cd", "export", "set", "source", ".", "test", "[", "exec", ":", "exit", "unset", "trap", "eval", "command", "!",
        "if", "then", "elif", "else", "fi", "for", "while", "do", "done",
    ]

    private let text: String
    /// The copy of the target gets the target's own path, so that an editable installation imports the patched files.
    private let directory: String
    private var mounts: [String] = []
    private var searchPath: [String] = []

    init(_ text: String, in directory: String, mounts given: [String]) throws(CommandFailure) {
        self.text = Self.runningAllTests(Self.namingAllTests(text))
        self.directory = directory
        let environment = Self.environment(for: directory)
        let own = [environment.map { "\($0)/bin" }, "\(directory)/node_modules/.bin"].compactMap(\.self)
        let directories = own + InstalledProgram.ownSearchPath
        // A script or a Makefile may start these.
        var implied = environment == nil ? [] : ["python"]
        if Self.programs(in: text).contains(where: { $0 == "make" || $0.hasPrefix("./") }) { implied.append("pytest") }
        if FileManager.default.fileExists(atPath: "\(directory)/package.json") { implied.append("node") }
        for program in implied.compactMap({ InstalledProgram($0, in: directories) }) { add(program) }
        for name in Self.programs(in: text) {
            let isRelative = name.contains("/") && !name.hasPrefix("/")
            if let program = InstalledProgram(isRelative ? "\(directory)/\(name)" : name, in: directories) {
                add(program)
            } else if !isRelative {
                throw CommandFailure(
                    code: .usage, message: "--test: \(name) is neither in PATH nor in the target's virtual environment")
            }
        }
        for path in given { mounts.append(try LocalPath.resolve(path)) }
    }

    /// For `--set`.
    var override: String {
        var variables = ["PATH": JSONValue.string((searchPath + Self.systemSearchPath).joined(separator: ":"))]
        // Python looks for the packages of `pip install --user` in the home directory, and the sandbox has another.
        variables["PYTHONUSERBASE"] = mounts.first { $0.hasSuffix("/.local/lib") }.map { .string($0 + "/..") }
        let command: JSONValue = [
            "name": "tests", "command": ["sh", "-c", .string(text)], "output": "tests", "directory": .string(directory),
            "mounts": .array(mounts.map(JSONValue.string)), "env": JSONValue(members: variables),
        ]
        return "\(Self.setting)=\(String(decoding: JSONValue.array([command]).written(), as: UTF8.self))"
    }

    var description: String {
        let readable = (["the system's programs and libraries"] + mounts).map { "\n  \($0)" }.joined()
        return "tests: \(text)\nThey run without a network in a copy of \(directory), and can read:\(readable)"
    }

    private mutating func add(_ program: InstalledProgram) {
        for path in program.mounts where !mounts.contains(path) {
            // The copy has the project's own scripts, with the patch.
            let isCopied = LocalPath.isInside(directory, path) && !InstalledProgram.isEnvironment(path)
            if !isCopied { mounts.append(path) }
        }
        for path in program.searchPath where !(searchPath + Self.systemSearchPath).contains(path) {
            searchPath.append(path)
        }
    }

    /// Without `-v`, unittest does not name the tests that pass.
    private static func namingAllTests(_ text: String) -> String {
        let runner = ["-m unittest discover", "-m unittest"].first { text.contains($0) }
        return runner.flatMap { text.contains(" -v") ? nil : text.replacing($0, with: $0 + " -v") } ?? text
    }

    /// Removes the options that stop pytest at a failure: two runs can only be compared if both have all tests.
    private static func runningAllTests(_ text: String) -> String {
        var isPytest = false
        let words = text.split(separator: " ", omittingEmptySubsequences: false).compactMap { word -> String? in
            if word.contains(where: ";&|\n".contains) { isPytest = false }
            guard isPytest else {
                isPytest = word == "pytest" || word.hasSuffix("/pytest")
                return String(word)
            }
            if word == "-x" || word == "--exitfirst" || word.hasPrefix("--maxfail=") { return nil }
            let isFlagGroup = word.hasPrefix("-") && word.dropFirst().allSatisfy("xqvsl".contains)
            return isFlagGroup ? String(word.filter { $0 != "x" }) : String(word)
        }
        return words.joined(separator: " ")
    }

    /// An active virtual environment comes first. Conda's is often active by default, so the project's precedes that.
    private static func environment(for directory: String) -> String? {
        let variables = ProcessInfo.processInfo.environment
        let candidates =
            [variables["VIRTUAL_ENV"]] + environmentNames.map { "\(directory)/\($0)" } + [variables["CONDA_PREFIX"]]
        return candidates.compactMap(\.self).first(where: InstalledProgram.isEnvironment)
    }

    /// The first word of each simple command, after its variables. Quoted text starts none.
    private static func programs(in text: String) -> [String] {
        var quote: Character?
        var commands = [""]
        var previous: Character?
        for character in text {
            defer { previous = character }
            if character == quote {
                quote = nil
            } else if quote == nil, character == "'" || character == "\"" {
                quote = character
            } else if quote == nil, ";&|\n".contains(character), previous != ">" {
                commands.append("")
            } else if quote == nil || !character.isWhitespace {
                commands[commands.count - 1].append(character)
            }
        }
        let words = commands.compactMap { $0.split(whereSeparator: \.isWhitespace).first { !$0.contains("=") } }
        return words.filter { !shellWords.contains($0) && !$0.contains(where: "$(){}<>~".contains) }.map(String.init)
    }
}
