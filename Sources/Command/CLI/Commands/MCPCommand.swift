import ArgumentParser
import Egress
import FoundationEssentials
import JSON
import Node
import TextEncoding

struct MCPCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "mcp", abstract: "Manage the MCP servers whose tools agents may use.",
        subcommands: [List.self, Add.self, Show.self, Refresh.self, Policy.self, Accept.self, Remove.self])
    private static let path: String = "/api/v1/mcp/servers"

    struct Server: ParsableArguments {
        @Argument(help: "The server's name.") var name: String
        @OptionGroup var options: ClientOptions

        var path: String { "\(MCPCommand.path)/\(name.percentEncoded)" }

        func print(_ server: JSONValue) {
            guard options.output == .table else { return TaskPrinting.printJSON(server) }
            guard server["listed_at"] != .null else {
                return Terminal.output("its tools have not been listed yet: run amas mcp refresh \(name)")
            }
            let rows = (server["tools"]?.arrayValue ?? []).map { tool in
                let summary = TaskPrinting.plain(tool["description"]).trimmed.prefix { !$0.isNewline }
                return [
                    "\(name)/\(TaskPrinting.plain(tool["name"]))", TaskPrinting.plain(tool["status"]),
                    TaskPrinting.plain(tool["policy"]), String(summary.prefix(80)),
                ]
            }
            Terminal.output(Terminal.table([["TOOL", "STATUS", "POLICY", "DESCRIPTION"]] + rows))
        }

        func change(tool: String, _ body: JSONValue) async throws -> JSONValue {
            try await options.client().request(.patch, "\(path)/tools/\(tool.percentEncoded)", body: body).body
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List the servers.")
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let body = try await options.client().list(MCPCommand.path, "servers")
            guard options.output == .table else { return TaskPrinting.printJSON(body) }
            let rows = (body["servers"]?.arrayValue ?? []).map { server in
                let tools = server["tools"]?.arrayValue ?? []
                let open = tools.count { $0["status"] == "new" || $0["status"] == "changed" }
                return ["name", "transport", "url", "protocol_version"].map { TaskPrinting.plain(server[$0]) } + [
                    "\(tools.count)", "\(open)",
                ]
            }
            Terminal.output(Terminal.table([["SERVER", "TRANSPORT", "URL", "PROTOCOL", "TOOLS", "TO REVIEW"]] + rows))
        }
    }

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Register a Streamable HTTP server and accept its tools.",
            discussion: "Every call needs an approval until amas mcp policy says otherwise.")
        @OptionGroup var server: Server
        @OptionGroup var team: TeamOption
        @Argument(help: "The server's MCP URL.") var address: String
        @Option(help: "File with a bearer token for the server; - for standard input.") var bearerFile: String?
        @Option(help: "File with headers for the server, one NAME: VALUE per line.") var headersFile: String?
        @Option(help: .duration("Timeout of one tool call (default: 1m).")) var callTimeout: TimeSpan?

        func run() async throws {
            var headers: [String: JSONValue] = [:]
            for line in try headersFile.map(InputFile.text)?.split(whereSeparator: \.isNewline) ?? [] {
                let parts = line.split(separator: ":", maxSplits: 1)
                guard parts.count == 2 else { throw ValidationError("each line of --headers-file must be NAME: VALUE") }
                headers[parts[0].trimmed] = .string(parts[1].trimmed)
            }
            if let bearerFile { headers["Authorization"] = .string("Bearer \(try InputFile.text(bearerFile).trimmed)") }
            var body: [String: JSONValue] = [
                "name": .string(server.name), "url": .string(address), "headers": JSONValue(members: headers),
            ]
            team.add(to: &body)
            body["timeout_seconds"] = callTimeout.map { .integer(Int64($0.wholeSeconds)) }
            server.print(
                try await server.options.client().request(.post, MCPCommand.path, body: JSONValue(members: body)).body)
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List a server's tools, or print one tool's definition and digest.")
        @OptionGroup var server: Server
        @Argument(help: "A tool's name.") var tool: String?

        func run() async throws {
            let body = try await server.options.client().request(.get, server.path).body
            guard let tool else { return server.print(body) }
            guard let found = body["tools"]?.arrayValue?.first(where: { $0["name"] == .string(tool) }) else {
                throw CommandFailure(code: .failed, message: "\(server.name) has no tool \(tool)")
            }
            guard server.options.output == .table else { return TaskPrinting.printJSON(found) }
            let encoder = JSONEncoder()
            encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
            Terminal.output(String(decoding: try encoder.encode(found), as: UTF8.self))
        }
    }

    struct Refresh: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List a server's tools again.",
            discussion: "The first refresh of a server from the configuration file accepts its tools.")
        @OptionGroup var server: Server

        func run() async throws {
            server.print(try await server.options.client().request(.post, "\(server.path)/refresh").body)
        }
    }

    struct Policy: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Decide how a tool may be called.")
        @OptionGroup var server: Server
        @Argument(help: "The tool's name, or * for all that the server has now.") var tool: String
        @Argument(help: "approval, allowed (no approval), read_only (no approval, may be repeated) or disabled.")
        var policy: String

        func run() async throws {
            var body = try await server.options.client().request(.get, server.path).body
            let names = tool == "*" ? body["tools"]?.arrayValue?.compactMap { $0["name"]?.stringValue } ?? [] : [tool]
            for name in names { body = try await server.change(tool: name, ["policy": .string(policy)]) }
            server.print(body)
        }
    }

    struct Accept: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Accept a new or changed tool.")
        @OptionGroup var server: Server
        @Argument(help: "The tool's name.") var tool: String
        @Argument(help: "The digest that amas mcp show SERVER TOOL prints with the definition.") var digest: String

        func run() async throws { server.print(try await server.change(tool: tool, ["accept": .string(digest)])) }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Delete a server and its credentials.")
        @OptionGroup var server: Server

        func run() async throws {
            let client = try server.options.client()
            _ = try await client.request(.delete, server.path)
            let agents = (try? await client.list("/api/v1/agents", "agents"))?["agents"]?.arrayValue ?? []
            let users = agents.filter { agent in
                agent["tools"]?.arrayValue?.contains { TaskPrinting.plain($0["name"]).hasPrefix("\(server.name)/") }
                    == true
            }
            guard !users.isEmpty else { return }
            let names = users.map { TaskPrinting.plain($0["agent_id"]) }.joined(separator: ", ")
            Terminal.error("these agents use the server's tools, and fail until it is added again: \(names)")
        }
    }
}
