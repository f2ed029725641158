public import AnalysisKit
public import Egress

/// What a task's `target` names: a path of the workspace, an address of the web, or a host.
public enum AgentTarget: Sendable, Hashable {
    case path(String)
    case address(EgressURL)
    case host(Host)

    /// What stands before `://` makes an address; a host is one only for agents that take no paths.
    /// - Throws: `invalidInput`, naming the field.
    public init(_ text: String, as kinds: Set<TargetKind>, limits: Limits) throws(AgentError) {
        func refused(_ message: String) -> AgentError { .invalidInput([FieldError(field: "target", message: message)]) }
        guard text.utf8.count <= limits.targetBytes else { throw refused("is longer than \(limits.targetBytes) bytes") }
        let isAddress = text.contains("://")
        do throws(PolicyDenial) {
            if isAddress, kinds.contains(.webAddress) {
                self = .address(try EgressURL(text))
                return
            }
            if !isAddress, kinds.contains(.host) {
                self = .host(try EgressURL("https://\(text)").endpoint.host)
                return
            }
        } catch {
            throw refused("is not a valid URL: \(error)")
        }
        guard !isAddress, kinds.contains(.workspacePath) else {
            throw refused("must be \(kinds.map(\.expectation).sorted().joined(separator: " or "))")
        }
        self = .path(text)
    }
}

/// What an agent takes as its target.
public enum TargetKind: String, Sendable, Hashable, Codable {
    /// A file or folder of the workspace.
    case workspacePath = "workspace_path"
    /// An `https` or, where the outbound policy permits it, `http` URL.
    case webAddress = "web_address"
    /// A name or an address, without a scheme.
    case host

    var expectation: String {
        switch self {
        case .workspacePath: "a path in the workspace"
        case .webAddress: "a URL"
        case .host: "a host name"
        }
    }
}
