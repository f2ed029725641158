import Access
import ClusterState
import Egress
import Foundation
import JSON
import LoopbackClient
import Secrets
import SwiftProtobuf
import Testing

@testable import APICore

@Suite("Uploads, secrets and remote targets")
struct InputTests {
    private static let keys = (old: String(repeating: "ab", count: 32), new: String(repeating: "cd", count: 32))

    private struct User {
        let node: TestNode
        let token: String

        func send(_ method: String, _ path: String, _ body: String? = nil) async throws -> (
            status: Int, json: JSONValue, text: String
        ) {
            let connection = try await RawConnection.open(port: node.port)
            defer { connection.close() }
            let reply = try await connection.request(method, "/api/v1" + path, body: body, key: token)
            return (reply.status, JSONValue.read(reply.body) ?? .null, reply.text)
        }

        func submit(_ target: String, _ more: String = "") async throws -> (status: Int, json: JSONValue, text: String)
        {
            try await send(
                "POST", "/tasks", #"{"title":"t","task_type":"code_analysis","target":"\#(target)"\#(more)}"#)
        }
    }

    private func run(_ body: (_ ann: User, _ bob: User) async throws -> Void) async throws {
        try await TestNode.runWithUsers { node async throws in
            try await body(
                User(node: node, token: node.newcomer("ann", .user)),
                User(node: node, token: node.newcomer("bob", .user)))
        }
    }

    @Test("an upload belongs to its owner, and stays while a task needs it")
    func ownership() async throws {
        try await run { ann, bob async throws in
            let upload = try await ann.send("POST", "/uploads?name=a%20b.py", "abc")
            #expect(upload.status == 201 && upload.json["bytes"] == 3 && upload.json["name"] == "a b.py")
            let id = try #require(upload.json["upload_id"]?.stringValue)
            for method in ["GET", "DELETE"] { #expect(try await bob.send(method, "/uploads/\(id)").status == 404) }
            #expect(try await bob.send("GET", "/uploads").json["total"] == 0)
            #expect(try await bob.submit("upload:\(id)").status == 422)
            #expect(try await bob.submit(".", #","parameters":{"filename":"upload:\#(id)"}"#).status == 422)
            let held = try await ann.submit("upload:\(id)", #","auto_execute":false"#)
            let task = try #require(held.json["task_id"]?.stringValue)
            #expect(try await ann.send("DELETE", "/uploads/\(id)").status == 409)
            _ = try await ann.send("POST", "/tasks/\(task)/cancel", "{}")
            #expect(try await ann.send("DELETE", "/uploads/\(id)").status == 204)
            #expect(try await ann.submit("upload:\(id)").text.contains("does not exist"))
        }
    }

    @Test("a bad, empty, oversized or interrupted upload is refused and leaves nothing")
    func refusals() async throws {
        try await run { ann, _ async throws in
            for query in ["", "?name=..", "?name=a/b"] {
                #expect(try await ann.send("POST", "/uploads" + query, "a").status == 400)
            }
            #expect(try await ann.send("POST", "/uploads?name=a", "").status == 422)
            let head =
                "POST /api/v1/uploads?name=a HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer \(ann.token)\r\n"
            for (rest, status) in [
                ("Content-Length: 3000000\r\n\r\n", 413),
                ("Transfer-Encoding: chunked\r\n\r\n1\r\na\r\nbroken\r\n", 400),
                ("Content-Type: multipart/form-data\r\nContent-Length: 1\r\n\r\na", 415),
            ] {
                let connection = try await RawConnection.open(port: ann.node.port)
                defer { connection.close() }
                try await connection.send(head + rest)
                #expect(await connection.response()?.status == status)
            }
            #expect(try await ann.send("GET", "/uploads").json["total"] == 0)
        }
    }

    @Test("an upload may take longer than other requests while its bytes keep arriving")
    func slowUpload() async throws {
        let cluster = TestCluster()
        cluster.raiseVersion()
        try await TestNode.run(cluster: cluster, configure: { $0.limits.requestSeconds = 3 }) { node async throws in
            let connection = try await RawConnection.open(port: node.port)
            defer { connection.close() }
            try await connection.send(
                "POST /api/v1/uploads?name=a HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer \(TestNode.key)\r\n"
                    + "Content-Length: 20\r\n\r\n")
            for _ in 0..<20 {
                try await Task.sleep(for: .milliseconds(200))
                try await connection.send("a")
            }
            #expect(await connection.response()?.status == 201)
        }
    }

    @Test("a secret is write-only, bound to its host, and usable only with its owner's consent")
    func secrets() async throws {
        try await run { ann, bob async throws in
            let new = #"{"name":"forge","value":"the-token","host":"git.example.org"}"#
            #expect(try await ann.send("POST", "/secrets", new).text.contains("secrets.keyring_file"))
            try Self.keys.old.write(to: ann.node.folder.appending(path: "keyring"), atomically: true, encoding: .utf8)
            let created = try await ann.send("POST", "/secrets", new)
            #expect(created.status == 201 && !created.text.contains("the-token"))
            #expect(try await bob.send("POST", "/secrets", new).status == 409)
            let (url, named) = ("git+https://git.example.org/a.git#main", #","secret":"forge""#)
            #expect(try await ann.submit(url, named).status == 201)
            for other in ["git+https://git.example.org:8443/a.git", "https://example.org/a.zip", "."] {
                #expect(try await ann.submit(other, named).text.contains("is bound to https://git.example.org"))
            }
            #expect(try await bob.submit(url, named).status == 422)
            #expect(try await bob.send("GET", "/secrets/forge").status == 404)
            let shared = #"{"value":"the-token","host":"git.example.org","users":["bob"]}"#
            #expect(try await ann.send("PUT", "/secrets/forge", shared).status == 200)
            #expect(try await bob.submit(url, named).status == 201)
            #expect(try await bob.send("PUT", "/secrets/forge", shared).status == 403)
            #expect(try await bob.send("DELETE", "/secrets/forge").status == 403)
            let record = try #require(ann.node.cluster.state.secret(tenant: "default", name: "forge"))
            #expect(!record.sealed.contains(Array("the-token".utf8)))
            #expect(try await ann.send("DELETE", "/secrets/forge").status == 204)
        }
    }

    @Test("a retired key still opens a secret, and another name or host does not")
    func keyring() async throws {
        let file = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        defer { try? FileManager.default.removeItem(at: file) }
        let vault = SecretVault(keyringFile: file.path)
        try Self.keys.old.write(to: file, atomically: true, encoding: .utf8)
        var record = SecretRecord.with { $0.origin = "https://a" }
        try await vault.seal(Secret("välue"), in: &record, tenant: "t", name: "n")
        try "# new\r\n\(Self.keys.new)\r\n\(Self.keys.old)\r\n".write(to: file, atomically: true, encoding: .utf8)
        #expect(try await vault.open(record, tenant: "t", name: "n").reveal() == "välue")
        var (moved, resealed) = (record, record)
        moved.origin = "https://b"
        await #expect(throws: SecretError.damaged) { try await vault.open(moved, tenant: "t", name: "n") }
        await #expect(throws: SecretError.damaged) { try await vault.open(record, tenant: "t", name: "other") }
        try await vault.seal(Secret("x"), in: &resealed, tenant: "t", name: "n")
        try Self.keys.new.write(to: file, atomically: true, encoding: .utf8)
        #expect(try await vault.open(resealed, tenant: "t", name: "n").reveal() == "x")
        await #expect(throws: SecretError.unknownKey(record.keyID)) {
            try await vault.open(record, tenant: "t", name: "n")
        }
    }

    @Test(
        "a bad remote target is refused with its cause",
        arguments: [
            ("git+https://ann:pw@example.org/a.git", "credentials"), ("git@example.org:a/b.git", "SSH"),
            ("git+ssh://example.org/a.git", "not a valid URL"),
            ("git+https://example.org/a.git#--upload-pack=x", "branch"),
            ("git+https://example.org/a.git#a:b", "branch"), ("git+https://127.0.0.1/a.git", "egress.allow_private"),
            ("upload:../a", "upload's ID"),
        ])
    func targets(target: String, cause: String) async throws {
        try await run { ann, _ async throws in
            let reply = try await ann.submit(target)
            #expect(reply.status == 422 && reply.text.contains(cause), "\(reply.text)")
        }
    }

    @Test("inline code may fill the body")
    func inlineCode() async throws {
        try await run { ann, _ async throws in
            let code = String(repeating: "x = 1;", count: 150_000)
            let body = #"{"title":"t","task_type":"code_analysis","parameters":{"code":"\#(code)"}}"#
            #expect(try await ann.send("POST", "/tasks", body).status == 201)
        }
    }

    @Test("before version 8, uploads and remote targets are refused clearly")
    func version7() async throws {
        let cluster = TestCluster()
        cluster.apply(.setMachineVersion(.with { $0.version = 7 }))
        try await TestNode.run(cluster: cluster) { node async throws in
            let user = User(node: node, token: TestNode.key)
            for reply in [
                try await user.send("POST", "/uploads?name=a", "a"), try await user.submit("https://example.org/a.zip"),
            ] {
                #expect(reply.status == 409 && reply.text.contains("upgraded"))
            }
        }
    }
}
