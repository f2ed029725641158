import Access
import ClusterState
import JSON
import LoopbackClient
import SwiftProtobuf
import Testing

@testable import APICore

extension TestNode {
    static let password = "correct horse battery"

    /// Runs a node whose cluster knows users.
    static func runWithUsers(
        cluster: TestCluster = TestCluster(),
        others: OtherServers = OtherServers(), logins: (inout AccessConfiguration) -> Void = { _ in },
        configure: (inout APIConfiguration) -> Void = { _ in }, _ body: (TestNode) async throws -> Void
    ) async throws {
        cluster.raiseVersion()
        try await run(cluster: cluster, others: others, logins: logins, configure: configure) { node in
            node.accounts.start()
            let result: Result<Void, any Error>
            do {
                result = .success(try await body(node))
            } catch {
                result = .failure(error)
            }
            await node.accounts.stop()
            try result.get()
        }
    }

    /// Makes a user over HTTP.
    func makeUser(_ name: String, _ roles: [Role]) async throws {
        let words = roles.map { "\"\($0.rawValue)\"" }.joined(separator: ",")
        let body = #"{"name":"\#(name)","roles":[\#(words)],"password":"\#(Self.password)"}"#
        #expect(try await post("/api/v1/users", body).status == 201)
    }

    /// The answer to a login, once the node has a key to sign with.
    func logIn(_ name: String, password: String = TestNode.password) async throws -> HTTPReply {
        let body = #"{"name":"\#(name)","password":"\#(password)"}"#
        var reply = try await request("POST", "/api/v1/auth/login", body: body, key: nil)
        while reply.status == 503 {
            try await Task.sleep(for: .milliseconds(50))
            reply = try await request("POST", "/api/v1/auth/login", body: body, key: nil)
        }
        return reply
    }

    /// Makes a user and logs in; returns the access token.
    func newcomer(_ name: String, _ roles: Role...) async throws -> String {
        try await makeUser(name, roles)
        return try #require(try await logIn(name).json["access_token"]?.stringValue)
    }

    /// What the audit chain says that PostgreSQL does not have, as JSON.
    var auditRecords: [JSONNode] {
        cluster.state.auditRecords(from: 1, limit: 1000).compactMap { try? JSONReader.read(Array($0.record.line.utf8)) }
    }
}
