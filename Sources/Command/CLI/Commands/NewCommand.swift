import ArgumentParser
import FoundationEssentials
import Node

struct NewCommand: ParsableCommand {
    enum Language: String, ExpressibleByArgument, CaseIterable {
        case python, typescript

        /// The directory of the repository that has the package's `SKILL.md`.
        var packageDirectory: String {
            switch self {
            case .python: "Sources/Python/amas"
            case .typescript: "Sources/TypeScript"
            }
        }
    }

    static let configuration = CommandConfiguration(
        commandName: "new", abstract: "Create a directory with a small agent or an example application, and its test.",
        discussion: """
            Without --template, the agent's ID and task type are the directory's name, in lower case and with _ for -. \
            Every project gets SKILL.md, which has the rules of replay for coding assistants.
            """)
    private static let longestID = 64

    @Argument(help: "The directory to create, such as greeter.") var name: String
    @Option(help: "The agent's language.") var language: Language = .python
    @Option(
        help: """
            An example application in Python: agent is a PydanticAI agent with tools and an approval, chat is a site \
            whose chat accepts and returns files, and coding runs Claude Code and pushes its change after an approval.
            """)
    var template: ExampleApplication?

    private var agentID: String {
        (name.split(separator: "/").last ?? "").lowercased().replacing("-", with: "_")
    }

    func validate() throws {
        guard let template else { return try validateAgentID() }
        guard language == .python else {
            throw ValidationError(
                "--template \(template.rawValue) exists only in Python; omit --language, or omit --template for a small agent"
            )
        }
    }

    private func validateAgentID() throws {
        let isPlain = agentID.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
        guard isPlain, (1...Self.longestID).contains(agentID.count) else {
            throw ValidationError("\(name) cannot name an agent; use 1 to \(Self.longestID) letters, digits, - and _")
        }
        guard !LocalNode.isBuiltIn(agentID) else {
            throw ValidationError("\(agentID) is a built-in agent or task type; choose another name")
        }
    }

    func run() throws {
        if let template { return try create(template) }
        switch language {
        case .python: try create(PythonTemplate(agentID: agentID))
        case .typescript: try create(TypeScriptTemplate(agentID: agentID))
        }
        Terminal.output("\nThen, in another terminal: amas run \(agentID) --parameter name=Ada")
    }

    private func create(_ project: some AgentTemplate) throws {
        let skill = ProjectFiles.documents(in: language.packageDirectory)
        _ = try TaskArtifacts(documents: project.documents + skill).write(to: name)
        Terminal.output(project.instructions(directory: name))
    }
}
