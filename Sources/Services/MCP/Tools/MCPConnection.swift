import AgentRuntime
import AnalysisKit
import Egress
import JSON
import Telemetry
import TextEncoding

/// An open session, and its server with the tools that it has just listed.
struct MCPConnection: Sendable {
    let server: MCPServer
    let session: MCPSession
    /// Removed from all that the server returns.
    let secrets: [Secret]
    let close: @Sendable () async -> Void

    /// Nil for a tool that may not be used now.
    func remoteTool(_ tool: MCPTool, counting calls: CounterFamily) -> RemoteTool? {
        let policy: RemoteTool.Policy
        switch tool.policy {
        case .approval: policy = .approval
        case .allowed: policy = .allowed
        case .readOnly: policy = .readOnly
        case .disabled: return nil
        }
        guard tool.status == .accepted else { return nil }
        return RemoteTool(
            name: "\(server.name)/\(tool.name)", summary: tool.summary, schema: tool.inputSchema,
            version: String(MCPTool.digest(of: [.string(server.url), tool.definition]).prefix(16)), policy: policy
        ) { arguments throws(AgentError) in
            do throws(MCPError) {
                let result = try await session.call(tool, arguments, timeout: .seconds(server.timeoutSeconds))
                let isError = result["isError"] == true
                calls.with(server.name, isError ? "error" : "ok").increment()
                return RemoteTool.Result(text: secrets.masked(in: Self.text(of: result)), isError: isError)
            } catch {
                if error == .cancelled { throw .cancelled }
                calls.with(server.name, "failed").increment()
                var text = "The call failed: \(secrets.masked(in: error.description))."
                if case .noResponse = error, policy != .readOnly { text += " It may have taken effect all the same." }
                return RemoteTool.Result(text: text, isError: true)
            }
        }
    }

    /// What a model is told of a result. Images and other binary content are only named.
    static func text(of result: JSONValue) -> String {
        let parts: [String] = (result["content"]?.arrayValue ?? []).map { part in
            part["text"]?.stringValue ?? part["resource"]?["text"]?.stringValue ?? part["uri"]?.stringValue
                ?? "[\((part["type"]?.stringValue ?? "other").cut(toBytes: 40)) content was left out]"
        }
        guard parts.isEmpty else { return parts.joined(separator: "\n") }
        return result["structuredContent"].map { String(decoding: $0.written(), as: UTF8.self) } ?? ""
    }
}
