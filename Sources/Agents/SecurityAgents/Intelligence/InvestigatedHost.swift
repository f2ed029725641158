import AgentRuntime
import AnalysisKit
import Egress
import JSON

/// The host that a task asks about, and the page that it shows first.
struct InvestigatedHost: Sendable, Hashable {
    let url: EgressURL

    /// A host without a scheme is requested over `https`.
    /// - Throws: `invalidInput`, naming the field.
    init(_ arguments: JSONValue, _ limits: Limits) throws(AgentError) {
        func refused(_ message: String) -> AgentError { .invalidInput([FieldError(field: "target", message: message)]) }
        guard let text = arguments["target"]?.stringValue else { throw refused("is required") }
        switch try AgentTarget(text, as: [.webAddress, .host], limits: limits) {
        case .path: throw refused("must be a host name or a URL")
        case .address(let address): url = address
        case .host(let host):
            do throws(PolicyDenial) {
                url = try EgressURL("https://\(host)/")
            } catch {
                throw refused("is not a valid host: \(error)")
            }
        }
    }

    /// Nil for an address, of which name servers know nothing.
    var name: String? {
        guard case .name(let name) = url.endpoint.host else { return nil }
        return name
    }

    /// What the tools of this agent take.
    static let inputSchema: JSONValue = [
        "type": "object",
        "properties": ["target": ["type": "string", "description": "a host name, or a URL"]],
        "required": ["target"],
    ]
}
