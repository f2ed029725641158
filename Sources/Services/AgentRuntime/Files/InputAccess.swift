public import AnalysisKit
import JSON
import Patches

/// Private directories on the node's disk.
public protocol ScratchSpace: Sendable {
    /// Returns the real path of a new, empty directory.
    func createDirectory() async throws(AgentError) -> String
    func removeDirectory(_ path: String) async
}

/// The node's access to the files of one step, through the tool processes.
struct InputAccess: Sendable {
    let arguments: JSONValue
    let context: AgentContext

    /// Nil if the input has no files, such as a server.
    /// - Parameter documents: what the agent's tools have fetched.
    init?(_ input: AgentInput, documents: [Artifact] = [], in context: AgentContext) {
        self.context = context
        guard documents.isEmpty else {
            let texts = Dictionary(documents.map { ($0.name, JSONValue.string($0.content)) }) { first, _ in first }
            arguments = JSONValue(members: [InputFiles.documentsArgument: JSONValue(members: texts)])
            return
        }
        let isInline = InputFiles.inlineParameters.contains { input.parameters[$0]?.stringValue != nil }
        guard input.target.map({ !$0.contains("://") }) ?? isInline else { return nil }
        arguments = input.arguments
    }

    var hasDocuments: Bool { arguments[InputFiles.documentsArgument] != nil }

    func ask<Query: InputQuery>(_ query: Query, directory: String? = nil) async throws -> Query.Response {
        let evidence = try await run(QueryTool<Query>(), request: query, directory: directory)
        return try AgentJSON.decode(Query.Response.self, from: evidence.headline.utf8)
    }

    /// - Parameter directory: a scratch directory that the tool may read.
    func run(_ tool: any Tool, request: some Encodable, directory: String? = nil) async throws -> Evidence {
        var members = arguments.objectValue ?? [:]
        members[InternalTools.requestArgument] = .string(String(decoding: try AgentJSON.encode(request), as: UTF8.self))
        let outcome = try await run([tool], JSONValue(members: members), directory: directory)[0]
        guard let evidence = outcome.evidence else { throw ToolRefusal(outcome.run.error ?? "no reason given") }
        return evidence
    }

    func run(_ tools: [any Tool], _ arguments: JSONValue, directory: String?) async throws -> [ToolOutcome] {
        var session = ToolSession(deadline: context.deadline)
        session.fetched.parameters = directory.map { [$0] } ?? []
        return try await context.tools.run(tools, arguments, in: session)
    }

    /// Calls `body` with a directory that has a patched copy of the input, and deletes it afterwards.
    func withCopy<Value>(
        applying patch: Patch, options: InputCopy.Options = .init(),
        _ body: (_ directory: String, CopyQuery.Response) async throws -> Value
    ) async throws -> Value {
        guard let scratch = context.scratch else { throw ToolRefusal("this node has no scratch directory") }
        let directory = try await scratch.createDirectory()
        let result: Result<Value, any Error>
        do {
            let query = CopyQuery(directory: directory, patch: patch.text, options: options)
            result = .success(try await body(directory, ask(query, directory: directory)))
        } catch {
            result = .failure(error)
        }
        await scratch.removeDirectory(directory)
        return try result.get()
    }
}

/// Why a tool did not do what it was asked. The step continues.
struct ToolRefusal: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) {
        self.description = description
    }

    /// Turns every error into a refusal, except those that end the step.
    static func catching<Value>(
        _ body: () async throws -> Value
    ) async throws(AgentError) -> Result<Value, ToolRefusal> {
        do {
            return .success(try await body())
        } catch let error as AgentError where error.endsWork {
            throw error
        } catch {
            return .failure(ToolRefusal("\(error)"))
        }
    }
}
