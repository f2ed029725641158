import ArgumentParser
import FoundationEssentials
import Node

struct NewCommand: ParsableCommand {
    enum Language: String, ExpressibleByArgument, CaseIterable {
        case python, typescript
    }

    static let configuration = CommandConfiguration(
        commandName: "new", abstract: "Create a directory with a small agent and its test.",
        discussion: "The agent's ID and task type are the directory's name, in lower case and with _ for -.")
    private static let longestID = 64

    @Argument(help: "The directory to create, such as greeter.") var name: String
    @Option(help: "The agent's language.") var language: Language = .python

    private var agentID: String {
        (name.split(separator: "/").last ?? "").lowercased().replacing("-", with: "_")
    }

    func validate() throws {
        let isPlain = agentID.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
        guard isPlain, (1...Self.longestID).contains(agentID.count) else {
            throw ValidationError("\(name) cannot name an agent; use 1 to \(Self.longestID) letters, digits, - and _")
        }
        guard !LocalNode.isBuiltIn(agentID) else {
            throw ValidationError("\(agentID) is a built-in agent or task type; choose another name")
        }
    }

    func run() throws {
        let template: any AgentTemplate =
            switch language {
            case .python: PythonTemplate(agentID: agentID)
            case .typescript: TypeScriptTemplate(agentID: agentID)
            }
        _ = try TaskArtifacts(documents: template.documents).write(to: name)
        Terminal.output(
            """
            \(template.instructions(directory: name))

            Then, in another terminal: amas run \(agentID) --parameter name=Ada
            """)
    }
}
