import AnalysisKit
import JSON

/// The tools that the runtime itself runs in tool processes. No agent or model can name them.
enum InternalTools {
    static let requestArgument = "request"
    static let importFindings = AnnotatingTool.wrapping(ImportTool())

    private static let all: [any Tool] = [
        UnpackTool(), importFindings, QueryTool<ListQuery>(), QueryTool<ReadQuery>(), QueryTool<SearchQuery>(),
        QueryTool<ChangesQuery>(), QueryTool<CopyQuery>(), QueryTool<OutputQuery>(),
    ]

    static func tool(_ name: ToolName) -> (any Tool)? { all.first { $0.name == name } }

    /// Runs `body` on a tool thread, with the request and the input that `InputAccess` has sent.
    static func handle<Request: Decodable & Sendable>(
        _ arguments: JSONValue, in context: ToolContext,
        _ body: @escaping @Sendable (Request, InputFiles) throws -> Evidence
    ) async throws -> Evidence {
        let request = try AgentJSON.decode(Request.self, from: (arguments[requestArgument]?.stringValue ?? "").utf8)
        let result = try await context.threads.run(deadline: context.deadline) { interrupt throws(AgentError) in
            Result<Evidence, any Error> { try body(request, InputFiles(arguments, in: context, interrupt)) }
        }
        return try result.get()
    }
}

/// Carries a query to a tool process. The headline of its evidence is the response as JSON.
struct QueryTool<Query: InputQuery>: Tool {
    let name = ToolName(rawValue: "\(Query.self)")
    let summary = "Reads the step's input."
    let inputSchema: JSONValue = ["type": "object"]

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        try await InternalTools.handle(arguments, in: context) { (query: Query, input) in
            var evidence = Evidence.nothingToDo(name)
            evidence.headline = String(decoding: try AgentJSON.encode(query.run(on: input, in: context)), as: UTF8.self)
            return evidence
        }
    }
}
