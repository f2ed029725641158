import AgentRuntime
import AnalysisKit
import Egress
import JSON
import Telemetry
import TextEncoding

/// An open session, and its server with the tools that it has just listed.
struct MCPConnection: Sendable {
    let server: MCPServer
    let client: MCPClient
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
            name: "\(server.name)/\(tool.name)", summary: tool.summary, schema: ToolSchema.repaired(tool.inputSchema),
            version: String(MCPTool.digest(of: [.string(server.url), tool.definition]).prefix(16)), policy: policy
        ) { arguments throws(AgentError) in
            do throws(MCPError) {
                let result = try await client.call(tool, arguments, timeout: .seconds(server.timeoutSeconds))
                let isError = result["isError"] == true
                calls.with(server.name, isError ? "error" : "ok").increment()
                return RemoteTool.Result(text: secrets.masked(in: Self.text(of: result)), isError: isError)
            } catch {
                if error == .cancelled { throw .cancelled }
                calls.with(server.name, "failed").increment()
                var text = "The call failed: \(secrets.masked(in: error.description))."
                if error.mayHaveRun, policy != .readOnly { text += " It may have taken effect all the same." }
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
        guard let structured = result["structuredContent"], structured != .null, !repeats(structured, in: parts) else {
            return parts.joined(separator: "\n")
        }
        return (parts + [String(decoding: structured.written(), as: UTF8.self)]).joined(separator: "\n")
    }

    /// Servers should repeat structured content as text, and the model needs only one copy.
    private static func repeats(_ structured: JSONValue, in parts: [String]) -> Bool {
        func isEqual(_ text: String, _ value: JSONValue) -> Bool {
            value.stringValue == text
                || JSONValue.read(Array(text.utf8)).map { MCPTool.digest(of: $0) == MCPTool.digest(of: value) } == true
        }
        if parts.contains(where: { isEqual($0, structured) }) { return true }
        // The Python SDK wraps a value that is not an object, and sends each item of a list as a part.
        guard !parts.isEmpty, structured.objectValue?.count == 1, let value = structured["result"] else { return false }
        return parts.elementsEqual(value.arrayValue ?? [value], by: isEqual)
    }
}
