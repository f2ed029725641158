import AgentRuntime
import AnalysisKit
import TextEncoding

/// A Dockerfile as instructions and build stages.
struct Dockerfile {
    struct Instruction {
        /// In capitals.
        var keyword: String
        /// Of the keyword.
        var line: Int
        /// What stands behind the keyword and its flags. Where a line is continued there is a backslash before its end.
        var text: String
        /// `--from=build` as `from: build`; a flag without a value has an empty one.
        var flags: [(name: String, value: String)] = []

        func flag(_ name: String) -> String? { flags.first { $0.name == name }?.value }

        /// The elements where it is given as a JSON array, so that no shell stands between.
        var execForm: [String]? {
            let joined = text.replacing("\\\n", with: " ").trimmed
            return joined.hasPrefix("[") ? try? AgentJSON.decode([String].self, from: joined.utf8) : nil
        }

        /// The words as a shell would split them, of a JSON array its elements.
        var words: [ShellScript.Word] {
            execForm?.map { ShellScript.Word(text: $0, line: line) } ?? script.commands.flatMap(\.words)
        }

        var script: ShellScript { ShellScript(text, line: line) }
    }

    struct Stage {
        /// With the build arguments that have a default filled in.
        var image: ImageReference
        var name: String?
        var line: Int
        /// The earlier stage that this one builds on.
        var parent: Int?
        var instructions: [Instruction] = []
    }

    let file: SourceFile
    let instructions: [Instruction]
    /// What stands before the first `FROM`.
    private(set) var preamble: [Instruction] = []
    private(set) var stages: [Stage] = []
    /// The defaults of the build arguments before the first `FROM`.
    private var arguments: [String: String] = [:]

    /// Extensions of files that only describe or accompany a Dockerfile.
    private static let otherEndings: Set<String> = ["md", "txt", "adoc", "mdx", "dockerignore", "containerignore"]

    private static func isCalledOne(_ file: SourceFile) -> Bool {
        let ending = file.path.split(separator: ".").last?.lowercased() ?? ""
        return file.language == .dockerfile && !otherEndings.contains(ending)
    }

    /// The Dockerfiles among the sources.
    static func read(_ sources: Sources) throws(AgentError) -> (files: [Dockerfile], lint: Lint) {
        var (files, lint): ([Dockerfile], Lint) = ([], Lint())
        let limit = sources.limits.ops.dockerfileInstructions
        for file in sources.files where isCalledOne(file) {
            try sources.interrupt.check()
            guard !file.hasTemplateExtension else {
                lint.uncheckedParts.append("\(file.path) (an unrendered template)")
                continue
            }
            let instructions = DockerfileReader(file, limit: limit).instructions
            // `Dockerfile.common` may be a part that is put behind another.
            let name = file.path.split(separator: "/").last?.lowercased() ?? ""
            let isWhole = ["dockerfile", "containerfile"].contains(name)
            guard isWhole || instructions.contains(where: { $0.keyword == "FROM" }) else { continue }
            if instructions.count <= limit {
                lint.countRead(file)
                files.append(Dockerfile(file, instructions))
            } else {
                let reason = "it has more than \(Grouped.many(limit, "instruction"))"
                lint.countUnread(file, reason: reason)
                lint.notes.append("\(file.path) not read: \(reason).")
            }
        }
        lint.subject = Grouped.many(files.count, "Dockerfile")
        return (files, lint)
    }

    init(_ file: SourceFile, _ instructions: [Instruction]) {
        self.file = file
        self.instructions = instructions
        for instruction in instructions {
            if instruction.keyword == "FROM" {
                addStage(instruction)
            } else if stages.isEmpty {
                preamble.append(instruction)
                guard instruction.keyword == "ARG" else { continue }
                for word in instruction.words {
                    guard let (name, value) = word.text.halves(at: "=") else { continue }
                    arguments[name] = ShellVariables.resolved(value, with: arguments)
                }
            } else {
                stages[stages.count - 1].instructions.append(instruction)
            }
        }
    }

    private mutating func addStage(_ instruction: Instruction) {
        let words = instruction.words.map(\.text)
        let image = ShellVariables.resolved(words.first ?? "", with: arguments)
        let name = words.count >= 3 && words[1].lowercased() == "as" ? words[2].lowercased() : nil
        let parent = stages.lastIndex { $0.name == image.lowercased() }
        stages.append(Stage(image: ImageReference(image), name: name, line: instruction.line, parent: parent))
    }

    /// The last stage and those it builds on, the base first: what the finished image consists of.
    var finalStages: [Stage] {
        var lineage: [Stage] = []
        var next = stages.indices.last
        while let position = next {
            lineage.insert(stages[position], at: 0)
            next = stages[position].parent
        }
        return lineage
    }

    /// The words of the finished image's instructions with this keyword, with `ARG` and `ENV` values substituted.
    func resolvedWords(of keyword: String) -> [String] {
        var values: [String: String] = [:]
        var environment: Set<String> = []
        var found: [String] = []
        for instruction in finalStages.flatMap(\.instructions) where [keyword, "ARG", "ENV"].contains(instruction.keyword) {
            var words = instruction.words.map { ShellVariables.resolved($0.text, with: values) }
            if instruction.keyword == keyword { found += words }
            if instruction.keyword == "ENV", let name = words.first, !name.contains("=") {
                words = [name + "=" + words.dropFirst().joined(separator: " ")]
            }
            for word in words {
                let name = String(word.prefix { $0 != "=" })
                let value = word.halves(at: "=")?.1
                if instruction.keyword == "ENV" {
                    environment.insert(name)
                    values[name] = value
                } else if instruction.keyword == "ARG", !environment.contains(name) {
                    values[name] = value ?? arguments[name]
                }
            }
        }
        return found
    }

    /// The last instruction with that keyword that holds for the finished image.
    func last(_ keyword: String) -> Instruction? {
        finalStages.flatMap(\.instructions).last { $0.keyword == keyword }
    }
}
