import JSON
import LoopbackClient
import Testing

extension ClusterProcesses {
    private static let password = "correct horse battery"

    /// Makes a user at the first node.
    func makeUser(_ name: String, roles: [String]) async throws {
        let roles = roles.map { #""\#($0)""# }.joined(separator: ",")
        let body = #"{"name":"\#(name)","password":"\#(Self.password)","roles":[\#(roles)]}"#
        let reply = try await request(ports[0], "POST", "/api/v1/users", body: body)
        try #require(reply.status == 201, "\(reply.text)")
    }

    /// An access token of the first node.
    func logIn(_ name: String) async throws -> String {
        let body = #"{"name":"\#(name)","password":"\#(Self.password)"}"#
        // A node that has just started has not published its signing key yet.
        let reply: HTTPReply = try await eventually("\(name) logs in") {
            let reply = try await request(ports[0], "POST", "/api/v1/auth/login", body: body, key: nil)
            return reply.status == 503 ? nil : reply
        }
        return try #require(reply.json["access_token"]?.stringValue, "\(reply.status)")
    }
}
