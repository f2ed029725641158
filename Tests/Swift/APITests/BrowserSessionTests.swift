import Access
import JSON
import LoopbackClient
import Synchronization
import Testing

@Suite("Browser sessions")
struct BrowserSessionTests {
    private static let path = "/api/v1/auth/session"
    private static let login = #"{"name":"ann","password":"\#(TestNode.password)"}"#
    private static let ownOrigin = ["Origin": "http://localhost"]

    /// Passes the `name=value` of a new session's cookie, and the reply that set it.
    private static func withSession(_ body: (TestNode, String, HTTPReply) async throws -> Void) async throws {
        try await TestNode.runWithUsers { node in
            _ = try await node.newcomer("ann", .viewer)
            let reply = try await node.request("POST", path, ownOrigin, body: login, key: nil)
            try await body(node, try cookie(of: reply), reply)
        }
    }

    private static func cookie(of reply: HTTPReply) throws -> String {
        String(try #require(reply.headers["set-cookie"]).prefix { $0 != ";" })
    }

    private static func refresh(_ node: TestNode, _ cookie: String) async throws -> HTTPReply {
        try await node.request("POST", "\(path)/refresh", ownOrigin.merging(["Cookie": cookie]) { $1 }, key: nil)
    }

    @Test("the refresh token is only in the cookie, and changes with each refresh")
    func rotation() async throws {
        try await Self.withSession { node, cookie, reply in
            let attributes = "; Path=\(Self.path); Max-Age=604800; HttpOnly; SameSite=Strict"
            #expect(reply.headers["set-cookie"] == cookie + attributes)
            #expect(reply.json["refresh_token"] == nil && reply.headers["cache-control"] == "no-store")
            let refreshed = try await Self.refresh(node, cookie)
            #expect(try Self.cookie(of: refreshed) != cookie)
            let token = try #require(refreshed.json["access_token"]?.stringValue)
            #expect(try await node.request("GET", "/api/v1/auth/me", key: token).json["name"]?.stringValue == "ann")
            #expect(try await node.request("GET", "/api/v1/auth/me", ["Cookie": cookie], key: nil).status == 401)
            #expect(try await Self.refresh(node, "other=1").status == 204)
        }
    }

    @Test("the cookie is Secure behind a proxy that terminates TLS")
    func secureCookie() async throws {
        try await Self.withSession { node, _, _ in
            let headers = ["Origin": "https://localhost"]
            let reply = try await node.request("POST", Self.path, headers, body: Self.login, key: nil)
            #expect(reply.headers["set-cookie"]?.hasSuffix("; Secure") == true)
        }
    }

    @Test("another origin can neither log in, refresh nor log out", arguments: [nil, "null", "http://localhost:81"])
    func otherOrigins(_ origin: String?) async throws {
        try await Self.withSession { node, cookie, _ in
            var headers = ["Cookie": cookie]
            headers["Origin"] = origin
            for (method, suffix, body) in [("POST", "", Self.login), ("POST", "/refresh", nil), ("DELETE", "", nil)] {
                let reply = try await node.request(method, Self.path + suffix, headers, body: body, key: nil)
                #expect(reply.status == 403 && reply.headers["set-cookie"] == nil)
            }
            #expect(try await Self.refresh(node, cookie).status == 200)
        }
    }

    @Test("a node that is replaying its log rejects no credential or name as wrong")
    func replayingNode() async throws {
        try await Self.withSession { node, cookie, _ async throws in
            node.cluster.behaviour.withLock { $0.hasRecovered = false }
            #expect(try await Self.refresh(node, cookie).status == 503)
            #expect(try await node.request("GET", "/api/v1/auth/me", key: "amas_not-replayed-yet").status == 503)
            #expect(try await node.request("GET", "/api/v1/agents/not_replayed_yet").status == 503)
        }
    }

    @Test("a logout revokes the login and deletes the cookie")
    func logout() async throws {
        try await Self.withSession { node, cookie, reply in
            let headers = Self.ownOrigin.merging(["Cookie": cookie]) { $1 }
            let deleted = try await node.request("DELETE", Self.path, headers, key: nil)
            #expect(deleted.status == 204 && deleted.headers["set-cookie"]?.contains("Max-Age=0") == true)
            let token = try #require(reply.json["access_token"]?.stringValue)
            #expect(try await node.request("GET", "/api/v1/auth/me", key: token).status == 401)
            #expect(try await Self.refresh(node, cookie).status == 401)
        }
    }
}
