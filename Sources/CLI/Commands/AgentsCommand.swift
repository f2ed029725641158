import ArgumentParser
import Egress
import FoundationEssentials
import JSON
import TextEncoding

struct AgentsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "agents", abstract: "Look at the agents, and make your own out of their tools.",
        subcommands: [List.self, Show.self, Create.self, Delete.self])
    static let path = "/api/v1/agents"

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Every agent with the task types that it takes.")
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let body = try await options.client().list(AgentsCommand.path, "agents")
            guard options.output == .table else { return TaskPrinting.printJSON(body) }
            let rows = (body["agents"]?.arrayValue ?? []).map { agent in
                [
                    TaskPrinting.plain(agent["agent_id"]), agent["built_in"] == .bool(true) ? "AMAS" : "yours",
                    TaskPrinting.plain(agent["task_types"]), TaskPrinting.plain(agent["description"]),
                ]
            }
            Terminal.output(Terminal.table([["AGENT", "BY", "TASK TYPES", "WHAT IT DOES"]] + rows))
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "An agent's tools, and what a task can give it.")
        @OptionGroup var options: ClientOptions
        @Argument(help: "The agent's id.") var id: String

        func run() async throws {
            let agent = try await options.client().request(.get, "\(AgentsCommand.path)/\(id.percentEncoded)").body
            guard options.output == .table else { return TaskPrinting.printJSON(agent) }
            func rows(_ name: String) -> [[String]] {
                (agent[name]?.arrayValue ?? []).map {
                    ["  " + TaskPrinting.plain($0["name"]), TaskPrinting.plain($0["description"])]
                }
            }
            let head = [
                "agent_id", "name", "description", "task_types", "target", "needs_one_of", "needs_any_of", "model",
                "prompt",
            ].map { [$0, TaskPrinting.plain(agent[$0])] }.filter { !$0[1].isEmpty }
            Terminal.output(
                [
                    Terminal.table(head), "tools:", Terminal.table(rows("tools")), "parameters:",
                    Terminal.table(rows("parameters")),
                ]
                .joined(separator: "\n"))
        }
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Make an agent out of tools that there are.",
            discussion: "amas agents show ID lists the tools of each agent; the new one may have any of them.")
        @OptionGroup var options: ClientOptions
        @Option(name: .long, help: "Its name; its id is made from it.") var name: String
        @Option(name: .long, help: "What it is for.") var description: String = ""
        @Option(name: .long, help: "A tool; several run in the order given.") var tool: [String]
        @Option(name: .long, help: "A task type that goes to it; may be given several times.") var type: [String]
        @Option(name: .long, help: "A file with what its model is told; - is the standard input.") var promptFile:
            String
        @Option(name: .long, help: "The model that is asked first.") var model: String?

        func run() async throws {
            let prompt = try InputFile.text(promptFile)
            var body: [String: JSONValue] = [
                "name": .string(name), "prompt": .string(prompt.trimmed), "tools": .array(tool.map { .string($0) }),
                "task_types": .array(type.map { .string($0) }), "description": .string(description),
            ]
            if let model { body["model"] = .string(model) }
            let agent = try await options.client().request(.post, AgentsCommand.path, body: JSONValue(members: body))
                .body
            guard options.output == .table else { return TaskPrinting.printJSON(agent) }
            let id = TaskPrinting.plain(agent["agent_id"])
            Terminal.output("made \(id)")
            for other in agent["behind"]?.arrayValue ?? [] {
                let (type, first) = (TaskPrinting.plain(other["task_type"]), TaskPrinting.plain(other["agent_id"]))
                Terminal.output("\(type) goes to \(first), unless a task names this one: --agent \(id)")
            }
        }
    }

    struct Delete: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Remove an agent of yours.")
        @OptionGroup var options: ClientOptions
        @Argument(help: "The agent's id.") var id: String

        func run() async throws {
            _ = try await options.client().request(.delete, "\(AgentsCommand.path)/\(id.percentEncoded)")
        }
    }
}
