import Access
import ClusterState
import Egress
import JSON
import LoopbackClient
import LoopbackServer
import TestSupport
import Testing

@testable import APICore

@Suite("Logins with an identity provider")
struct IdentityProviderTests {
    private static let path = "/api/v1/auth/oidc"

    /// Runs a node that asks a real identity provider, whose user is alice of the group ops.
    private func run(_ kind: String, _ body: (TestNode) async throws -> Void) async throws {
        let (port, nodePort) = (try TestPort.next(), try TestPort.next())
        let callback = "http://127.0.0.1:\(nodePort)\(Self.path)/callback"
        var settings = try IdentityProviderSettings(
            issuer: "http://127.0.0.1:\(port)", clientID: "amas", redirectURL: callback)
        settings.clientSecret = Secret("the client's secret")
        settings.scopes = ["profile", "email", "groups"]
        settings.rolesClaim = "groups"
        settings.roleMap = [(group: "ops", role: .clusterAdmin), (group: "bosses", role: .admin)]
        settings.defaultRoles = [.viewer]
        let folder = try TemporaryFolder()
        let others = OtherServers(identityProvider: settings, keeping: folder)
        try await PythonProgram.serve("identity_provider.py", port: port, [kind, "\(port)", callback]) {
            try await TestNode.runWithUsers(others: others, configure: { $0.port = nodePort }, body)
        }
        withExtendedLifetime(folder) {}
    }

    /// Begins a login, once the node has a key to sign with: where the browser goes, and its cookie.
    private func begin(_ node: TestNode) async throws -> (url: String, cookie: String) {
        var reply = try await node.request("GET", "\(Self.path)/login", key: nil)
        while reply.status == 503 {
            try await Task.sleep(for: .milliseconds(200))
            reply = try await node.request("GET", "\(Self.path)/login", key: nil)
        }
        #expect(reply.status == 302 && reply.headers["cache-control"] == "no-store")
        let cookie = try #require(reply.headers["set-cookie"])
        #expect(cookie.contains("; HttpOnly; SameSite=Lax"))
        return (try #require(reply.headers["location"]), String(cookie.prefix { $0 != ";" }))
    }

    /// Where the provider sends a browser in which alice has logged in, without the server.
    private func answer(to url: String) async throws -> String {
        let callback = try await PythonProgram.run("person.py", [url])
        return String(callback[try #require(callback.firstRange(of: Self.path)).lowerBound...])
    }

    @Test("whoever the provider knows is logged in, once for each time", arguments: ["canaille", "mock"])
    func login(kind: String) async throws {
        try await run(kind) { node async throws in
            let login = try await begin(node)
            let callback = try await answer(to: login.url) + "&session_state=of+the+provider"
            // Somebody who was lured here with alice's answer has no cookie, or that of another login.
            #expect(try await node.request("GET", callback, key: nil).status == 400)
            let other = try await begin(node)
            #expect(try await node.request("GET", callback, ["Cookie": other.cookie], key: nil).status == 401)
            let reply = try await node.request("GET", callback, ["Cookie": "a=b; \(login.cookie)"], key: nil)
            #expect(reply.status == 200, "\(reply.text)")
            let token = try #require(reply.json["access_token"]?.stringValue)
            let account = try await node.request("GET", "/api/v1/auth/me", key: token).json
            // Who is given no short name is called by the address.
            #expect(account["name"]?.stringValue == (kind == "canaille" ? "alice@example.org" : "alice"))
            #expect(account["user"]?["email"]?.stringValue == "alice@example.org")
            #expect(account["user"]?["roles"]?.array?.compactMap(\.stringValue) == ["cluster_admin", "viewer"])
            #expect(try await node.request("GET", callback, ["Cookie": login.cookie], key: nil).status == 401)
            #expect(node.auditRecords.contains { $0["action"]?.stringValue == "auth.login" })
        }
    }

    @Test("a person gets a page, and is the same user the next time")
    func page() async throws {
        try await run("canaille") { node async throws in
            for _ in 0..<2 {
                let login = try await begin(node)
                let headers = ["Cookie": login.cookie, "Accept": "text/html,application/xhtml+xml,*/*;q=0.8"]
                let page = try await node.request("GET", try await answer(to: login.url), headers, key: nil)
                #expect(page.status == 200 && page.headers["content-type"] == "text/html; charset=utf-8")
                #expect(page.text.contains("<h1>Logged in as alice@example.org</h1>"), "\(page.text)")
                #expect(page.headers["set-cookie"]?.contains("Max-Age=0") == true)
            }
            #expect(node.cluster.state.users(tenant: "default").map(\.name) == ["alice@example.org"])
        }
    }

    @Test("nothing in the query sends the browser elsewhere, or lets anybody in")
    func hostileQueries() async throws {
        try await run("mock") { node async throws in
            let login = try await begin(node)
            for (query, status) in [
                ("", 400), ("?error=access_denied&state=x", 401), ("?code=x&state=x", 401),
                ("?code=x&state=x&redirect_uri=https://example.org&next=//example.org", 401),
            ] {
                let reply = try await node.request(
                    "GET", "\(Self.path)/callback\(query)", ["Cookie": login.cookie], key: nil)
                #expect(reply.status == status && reply.headers["location"] == nil, "\(query): \(reply.text)")
            }
            let reply = try await node.request("GET", "\(Self.path)/login?next=https://example.org", key: nil)
            #expect(reply.status == 400)
        }
    }

    @Test("without a provider there is no way there")
    func notConfigured() async throws {
        try await TestNode.run { node async throws in
            #expect(try await node.request("GET", "\(Self.path)/login", key: nil).status == 404)
        }
    }
}
