import AnalysisKit
import JSON

/// One call of an MCP tool within a model loop: approved first, and never repeated without a user's decision.
struct RemoteCall {
    let tool: RemoteTool
    let arguments: JSONValue
    /// The same in every run of the step.
    let name: String
    let log: any CheckpointLog

    func run() async throws(AgentError) -> RemoteTool.Result {
        if tool.policy != .readOnly { try await announce() }
        return try await tool.call(arguments)
    }

    /// Records that the call starts. A record without a result means that an earlier run may have made the call.
    private func announce() async throws(AgentError) {
        var repeats = 0
        while try await log.read("\(name).started.\(repeats)") != nil { repeats += 1 }
        if repeats > 0 || tool.policy == .approval {
            let details: JSONValue = [
                "tool": .string(tool.name), "version": .string(tool.version), "arguments": arguments,
            ]
            try await log.requireApproval(
                repeats == 0 ? name : "\(name).repeat.\(repeats)",
                subject: repeats == 0
                    ? "Call \(tool.name)"
                    : "Call \(tool.name) again; an interrupted call may already have taken effect",
                details: details.written())
        }
        try await log.save("\(name).started.\(repeats)", Array("true".utf8))
    }
}
