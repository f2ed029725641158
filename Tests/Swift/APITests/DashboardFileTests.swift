import JSON
import LoopbackClient
import Testing

@testable import AdminAPI

@Suite("The dashboard's files")
struct DashboardFileTests {
    private static func withBundle(_ body: (TestNode) async throws -> Void) async throws {
        // "page", "plain" and "packed".
        let files = [
            EmbeddedFile(path: "index.html", base64: "cGFnZQ=="),
            EmbeddedFile(path: "assets/app-1.js", base64: "cGxhaW4="),
            EmbeddedFile(path: "assets/app-1.js.gz", base64: "cGFja2Vk"),
        ]
        try await TestNode.run(dashboard: files, body)
    }

    @Test("every page is the index, revalidated and under a strict policy", arguments: ["", "tasks/task_1?tab=input"])
    func pages(_ path: String) async throws {
        try await Self.withBundle { node in
            let reply = try await node.request("GET", "/ui/\(path)", key: nil)
            #expect(reply.status == 200 && reply.text == "page")
            #expect(reply.headers["cache-control"] == "private, no-cache")
            let policy = try #require(reply.headers["content-security-policy"])
            #expect(policy.hasPrefix("default-src 'none'; script-src 'self';") && !policy.contains("unsafe"))
            let tag = try #require(reply.headers["etag"])
            #expect(try await node.get("/ui/\(path)", ["If-None-Match": tag]).status == 304)
        }
    }

    @Test(
        "an asset is immutable, and compressed if the client accepts gzip",
        arguments: [("br, GZIP", "packed"), ("gzip;q=0.5", "packed"), ("gzip; q=0", "plain"), ("identity", "plain")])
    func assets(accepted: String, body: String) async throws {
        try await Self.withBundle { node in
            let reply = try await node.request("GET", "/ui/assets/app-1.js", ["Accept-Encoding": accepted], key: nil)
            #expect(reply.text == body && reply.headers["content-encoding"] == (body == "packed" ? "gzip" : nil))
            #expect(reply.headers["content-type"] == "text/javascript; charset=utf-8")
            #expect(reply.headers["cache-control"]?.hasSuffix("immutable") == true)
            #expect(reply.headers["vary"] == "Accept-Encoding")
        }
    }

    @Test("an unknown asset is 404 and not cached", arguments: ["app-2.js", "app-1.js.gz", "../index.html"])
    func unknownAssets(_ name: String) async throws {
        try await Self.withBundle { node in
            let reply = try await node.get("/ui/assets/\(name)")
            #expect(reply.status == 404 && reply.headers["cache-control"] == "private, no-cache")
        }
    }

    @Test("a binary without the bundle says how to build it")
    func withoutBundle() async throws {
        try await TestNode.run { node async throws in
            #expect(try await node.get("/").text.contains(#"href="/ui/""#))
            #expect(try await node.get("/ui").headers["location"] == "/ui/")
            #expect(try await node.get("/ui/login").text.contains("./cluster/dashboard"))
        }
    }
}
