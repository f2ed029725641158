import Egress
import JSON

/// Carries the messages of one session, one request at a time.
protocol MCPTransport: Sendable {
    /// Returns the response to a request, and nil for a notification.
    /// - Parameter headers: for HTTP only.
    func send(_ message: JSONValue, headers: [HTTPHeader], timeout: Duration) async throws(MCPError) -> JSONValue?

    func close() async
}

extension JSONValue {
    /// The longest message that is read from a server.
    static let longestMessageBytes: Int = 16 << 20

    func isResponse(to request: JSONValue) -> Bool { self["method"] == nil && self["id"] == request["id"] }

    /// The reply to a request that a server sends. The client declares no capabilities, so it knows only `ping`.
    var replyToServer: JSONValue? {
        guard let method = self["method"]?.stringValue, let id = self["id"] else { return nil }
        return method == "ping" ? MCPWire.result([:], id: id) : MCPWire.error(.unknownMethod, "not supported", id: id)
    }
}
