import ArgumentParser
import Egress
import FoundationEssentials
import JSON
import TextEncoding

struct AgentsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "agents", abstract: "List built-in agents and manage custom agents.",
        subcommands: [List.self, Show.self, Trends.self, Create.self, Change.self, Delete.self],
        defaultSubcommand: List.self)
    static let path = "/api/v1/agents"

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the agents with their task types, and report those that got worse.")
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let client = try options.client()
            var body = try await client.list(AgentsCommand.path, "agents").objectValue ?? [:]
            body["regressions"] = await Self.regressions(client)
            guard options.output == .table else { return TaskPrinting.printJSON(JSONValue(members: body)) }
            let agents = body["agents"]?.arrayValue ?? []
            let rows = (agents.filter { $0["built_in"] != true } + agents.filter { $0["built_in"] == true }).map { agent in
                [
                    TaskPrinting.plain(agent["agent_id"]), agent["built_in"] == .bool(true) ? "AMAS" : "yours",
                    TaskPrinting.plain(agent["task_types"]), TaskPrinting.plain(agent["description"]),
                ]
            }
            Terminal.output(Terminal.table([["AGENT", "BY", "TASK TYPES", "DESCRIPTION"]] + rows))
            let worse = TrendPrinting.lines(body["regressions"]?.arrayValue ?? [])
            if !worse.isEmpty { Terminal.output("\n" + worse.joined(separator: "\n")) }
        }

        /// Null if they cannot be read. The list itself needs neither PostgreSQL nor the permission for analytics.
        private static func regressions(_ client: ClusterClient) async -> JSONValue {
            (try? await client.request(.get, AgentsCommand.regressionsPath))?.body["regressions"] ?? .null
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Show an agent's tools and parameters.")
        @OptionGroup var options: ClientOptions
        @Argument(help: "Agent ID.") var id: String

        func run() async throws {
            let agent = try await options.client().request(.get, "\(AgentsCommand.path)/\(id.percentEncoded)").body
            guard options.output == .table else { return TaskPrinting.printJSON(agent) }
            func rows(_ name: String) -> [[String]] {
                (agent[name]?.arrayValue ?? []).map {
                    ["  " + TaskPrinting.plain($0["name"]), TaskPrinting.plain($0["description"])]
                }
            }
            let fields = [
                "agent_id", "name", "description", "task_types", "target", "needs_one_of", "needs_any_of", "queue",
                "max_turns", "model", "child_task_types", "cancel_grace_seconds", "replay_model_calls", "conversation",
                "conversation_agents", "idle_seconds", "record_days", "overrides", "prompt",
            ].map { JSONObject.Member(name: $0, value: agent[$0] ?? .null) }
            Terminal.output(Outline.text(.object(JSONObject(fields))))
            for name in ["tools", "parameters"] where !rows(name).isEmpty {
                Terminal.output("\(name):\n\(Terminal.table(rows(name)))")
            }
        }
    }

    /// The fields that `create` and `change` share.
    struct Definition: ParsableArguments {
        @Option(help: "Description of the agent.") var description: String?
        @Option(help: "Tool to use. Repeat for several; they run in the given order.") var tool: [String] = []
        @Option(help: "Task type that the agent handles. Can be repeated.") var type: [String] = []
        @Option(help: "File with the instructions for the model; - for standard input.") var promptFile: String?
        @Option(help: "Preferred model.") var model: String?
        @Option(help: "Queue of the workers that run the agent.") var queue: String?
        @Option(help: "Model calls of an agent with MCP tools (default: 25).") var maxTurns: Int64?
        @Option(help: "Task type outside its queue that the agent may start as a child. Can be repeated.")
        var childType: [String] = []
        @Option(help: .duration("How long a worker may compensate after a cancellation."))
        var cancelGraceSeconds: TimeSpan?
        @Flag(inversion: .prefixedNo, help: "Store a worker's model calls as checkpoints.") var replayModelCalls: Bool?
        @Flag(inversion: .prefixedNo, help: "Run only the turns of conversations. Needs a queue.")
        var conversation: Bool?
        @Option(help: ArgumentHelp("Agent whose conversations it may use; '' for none. Repeatable.", valueName: "id"))
        var conversationAgents: [String] = []
        @Option(help: .duration("Delete a conversation this long after its last turn; 0 for never."))
        var idleSeconds: TimeSpan?
        @Option(help: "Days for which completed tasks can be backtested, up to 365; 0 records nothing. Needs a queue.")
        var recordDays: Int64?
        @OptionGroup var team: TeamOption
        @Flag(inversion: .prefixedNo, help: "Let all teams give it tasks. Needs the role admin.") var shared: Bool?

        func members() throws -> [String: JSONValue] {
            var body: [String: JSONValue] = [:]
            body["description"] = description.map(JSONValue.string)
            body["prompt"] = try promptFile.map { .string(try InputFile.text($0).trimmed) }
            if !tool.isEmpty { body["tools"] = .array(tool.map(JSONValue.string)) }
            if !type.isEmpty { body["task_types"] = .array(type.map(JSONValue.string)) }
            body["queue"] = queue.map(JSONValue.string)
            body["max_turns"] = maxTurns.map(JSONValue.integer)
            if !childType.isEmpty { body["child_task_types"] = .array(childType.map(JSONValue.string)) }
            body["cancel_grace_seconds"] = cancelGraceSeconds.map { .integer(Int64($0.wholeSeconds)) }
            body["replay_model_calls"] = replayModelCalls.map(JSONValue.bool)
            body["conversation"] = conversation.map(JSONValue.bool)
            if !conversationAgents.isEmpty {
                body["conversation_agents"] = .array(conversationAgents.filter { !$0.isEmpty }.map(JSONValue.string))
            }
            body["idle_seconds"] = idleSeconds.map { .integer(Int64($0.wholeSeconds)) }
            body["record_days"] = recordDays.map(JSONValue.integer)
            body["shared"] = shared.map(JSONValue.bool)
            body["model"] = model.map(JSONValue.string)
            team.add(to: &body)
            return body
        }
    }

    struct Change: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Change the given fields of a custom agent.",
            discussion: "A repeatable option replaces the whole list. Steps that start afterwards use the new definition.")
        @OptionGroup var options: ClientOptions
        @Argument(help: "Agent ID.") var id: String
        @Option(help: "A new name. The ID stays.") var name: String?
        @OptionGroup var definition: Definition
        @Flag(help: "Let each worker with a version use the prompt and the model of its own code.")
        var noOverrides = false
        @Flag(help: "With --idle-seconds: also cover the conversations that exist. Shows how many would expire.")
        var existing = false
        @Flag(help: "With --existing: make the change.") var yes = false

        func validate() throws {
            if existing, definition.idleSeconds == nil { throw ValidationError("--existing needs --idle-seconds") }
            if yes, !existing { throw ValidationError("--yes needs --existing") }
        }

        func run() async throws {
            var body = try definition.members()
            body["name"] = name.map(JSONValue.string)
            if noOverrides { body["overrides"] = [] }
            guard !body.isEmpty else { throw ValidationError("give the fields to change, such as --prompt-file") }
            let path = "\(AgentsCommand.path)/\(id.percentEncoded)"
            let client = try options.client()
            let conversations = existing ? try await ExistingConversations(of: id, client: client) : nil
            if let conversations, let seconds = definition.idleSeconds?.seconds {
                Terminal.error(conversations.preview(idleSeconds: seconds))
                guard yes else { return Terminal.error("nothing was changed; repeat the command with --yes") }
            }
            let agent = try await client.request(.patch, path, body: JSONValue(members: body)).body
            try await conversations?.applyIdlePeriod()
            guard options.output == .table else { return TaskPrinting.printJSON(agent) }
            Terminal.output("changed \(TaskPrinting.plain(agent["agent_id"]))")
        }
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Create a custom agent from tools, or for the workers of a queue.",
            discussion: """
                amas agents show ID lists the tools of an agent, and amas mcp show SERVER those of an MCP server. Name an \
                MCP tool as SERVER/TOOL, or all of a server as SERVER/*. An agent with --queue needs only --name.
                """)
        @OptionGroup var options: ClientOptions
        @Option(name: .long, help: "Agent name. The ID is derived from it.") var name: String
        @OptionGroup var definition: Definition

        func validate() throws {
            let hasTools = !definition.tool.isEmpty && !definition.type.isEmpty && definition.promptFile != nil
            guard definition.queue != nil || hasTools else {
                throw ValidationError("give --tool, --type and --prompt-file, or --queue")
            }
        }

        func run() async throws {
            var body = try definition.members()
            body["name"] = .string(name)
            let agent = try await options.client().request(.post, AgentsCommand.path, body: JSONValue(members: body))
                .body
            guard options.output == .table else { return TaskPrinting.printJSON(agent) }
            let id = TaskPrinting.plain(agent["agent_id"])
            Terminal.output("created \(id)")
            for other in agent["behind"]?.arrayValue ?? [] {
                let (type, first) = (TaskPrinting.plain(other["task_type"]), TaskPrinting.plain(other["agent_id"]))
                Terminal.output(
                    "\(first) also takes \(type) tasks; --agent \(id) always selects this one")
            }
        }
    }

    struct Delete: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Delete a custom agent.")
        @OptionGroup var options: ClientOptions
        @Argument(help: "Agent ID.") var id: String

        func run() async throws {
            _ = try await options.client().request(.delete, "\(AgentsCommand.path)/\(id.percentEncoded)")
        }
    }
}
