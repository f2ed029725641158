import Access
import ClusterState
import Egress
import Foundation
import JSON
import LoopbackClient
import Secrets
import SwiftProtobuf
import Testing

@Suite("Listing and resealing the keyring")
struct KeyringTests {
    private static let old = String(repeating: "ab", count: 32)
    private static let new = String(repeating: "cd", count: 32)
    private static let largeValue = "\"\(String(repeating: "x", count: 1_500_000))\""

    private func write(_ keys: String..., on node: TestNode) throws {
        try keys.joined(separator: "\n")
            .write(to: node.folder.appending(path: "keyring"), atomically: true, encoding: .utf8)
    }

    private func createSecret(_ name: String, on node: TestNode) async throws {
        let body = #"{"name":"\#(name)","value":"the-token","host":"git.example.org","users":["bob"]}"#
        try #require(try await node.post("/api/v1/secrets", body).status == 201)
    }

    /// Stores two large checkpoints of a running task, and returns its lease.
    private func createCheckpoints(on node: TestNode) async throws -> String {
        _ = try await node.post("/api/v1/agents", #"{"name":"billing","queue":"q"}"#)
        _ = try await node.post("/api/v1/tasks", #"{"title":"t","task_type":"billing"}"#)
        let claim = try await node.post(
            "/api/v1/work/claim", #"{"queues":["q"],"worker":"w","lease_seconds":3600,"protocol":2}"#)
        let lease = try #require(claim.json["jobs"]?.array?.first?["lease"]?.stringValue, "\(claim.text)")
        for name in ["first", "second"] {
            let body = #"{"lease":"\#(lease)","name":"\#(name)","value":\#(Self.largeValue)}"#
            try #require(try await node.post("/api/v1/work/checkpoint", body).status < 300)
        }
        return lease
    }

    /// One line for each key: its status, and the numbers of its secrets and checkpoints.
    private func keys(on node: TestNode) async throws -> [String] {
        let reply = try await node.get("/api/v1/keyring")
        #expect(!reply.text.contains(Self.old) && !reply.text.contains(Self.new))
        return try #require(reply.json["keys"]?.array, "\(reply.text)").map { key in
            let counts = ["secrets", "checkpoints"].map { "\(key["seals"]?[$0]?.integer ?? -1)" }
            return ([key["status"]?.stringValue ?? ""] + counts).joined(separator: " ")
        }
    }

    /// Follows the cursor to its end.
    @discardableResult
    private func reseal(on node: TestNode) async throws -> (passes: Int, failed: [String]) {
        var body: String? = "{}"
        var passes = 0
        var failed: [String] = []
        while let request = body, passes < 20 {
            let reply = try await node.post("/api/v1/keyring/reseal", request)
            try #require(reply.status == 200, "\(reply.text)")
            passes += 1
            failed += reply.json["failures"]?.array?.compactMap { $0["name"]?.stringValue } ?? []
            body = reply.json["next_cursor"]?.stringValue.map { #"{"cursor":"\#($0)"}"# }
        }
        #expect(body == nil)
        return (passes, failed)
    }

    @Test("after a reseal in several passes, secrets and checkpoints need only the new key")
    func rotation() async throws {
        try await TestNode.runWithUsers { node async throws in
            try write(Self.old, on: node)
            for name in ["a", "b"] { try await createSecret(name, on: node) }
            let lease = try await createCheckpoints(on: node)
            let before = try #require(node.cluster.state.secret(tenant: "default", name: "a"))
            try write(Self.new, Self.old, on: node)
            #expect(try await keys(on: node) == ["active 0 0", "in_use 2 2"])

            let (passes, failed) = try await reseal(on: node)
            #expect(passes >= 4 && failed.isEmpty)
            // The status of the old key depends on how long ago it sealed its last value.
            let listed = try await keys(on: node)
            #expect(listed == ["active 2 2", "unknown 0 0"] || listed == ["active 2 2", "unused 0 0"])

            try write(Self.new, on: node)
            let read = try await node.post("/api/v1/work/value", #"{"lease":"\#(lease)","name":"second"}"#)
            let isIntact = read.text == Self.largeValue
            #expect(read.status == 200 && isIntact)
            let after = try #require(node.cluster.state.secret(tenant: "default", name: "a"))
            let vault = SecretVault(keyringFile: node.folder.path + "/keyring")
            #expect(try await vault.open(after, tenant: "default", name: "a").reveal() == "the-token")
            #expect(after.owner == before.owner && after.users == before.users && after.apiKey == before.apiKey)
            try await node.until(#"amas_keyring_resealed_total{kind="checkpoints"} 2"#)
        }
    }

    @Test("values of a removed key are listed and reported, and the others are resealed")
    func missingKey() async throws {
        try await TestNode.runWithUsers { node async throws in
            let lease = try await createCheckpoints(on: node)
            try write(Self.old, on: node)
            try await createSecret("a", on: node)
            try write(Self.new, on: node)
            #expect(try await node.get("/api/v1/keyring").json["unsealed"]?["checkpoints"]?.integer == 2)
            #expect(try await reseal(on: node).failed == ["a"])
            #expect(try await keys(on: node) == ["active 0 2", "missing 1 0"])

            try write(Self.old, on: node)
            let read = try await node.post("/api/v1/work/value", #"{"lease":"\#(lease)","name":"first"}"#)
            #expect(read.status == 503 && read.text.contains("lacks the key"))
        }
    }

    @Test("a reseal is refused while the cluster can be rolled back to a release that cannot read its files")
    func rollbackWindow() async throws {
        let cluster = TestCluster()
        cluster.raiseVersion(to: ClusterState.resealSince - 1)
        try await TestNode.run(cluster: cluster) { node async throws in
            try write(Self.old, on: node)
            _ = try await createCheckpoints(on: node)
            try write(Self.new, Self.old, on: node)
            let refused = try await node.post("/api/v1/keyring/reseal", "{}")
            #expect(refused.status == 409 && refused.text.contains("needs state machine version 13"))
            #expect(try await keys(on: node) == ["active 0 0", "in_use 0 2"])
            cluster.raiseVersion()
            try await reseal(on: node)
            #expect(try await keys(on: node).first == "active 0 2")
        }
    }

    @Test("a reseal is refused without a keyring, with a bad cursor, and while a member is silent")
    func refusals() async throws {
        try await TestNode.run { node async throws in
            let path = "/api/v1/keyring/reseal"
            #expect(try await node.post(path, "{}").text.contains("no node has a keyring"))
            try write(Self.new, Self.old, on: node)
            #expect(try await node.post(path, #"{"cursor":"elsewhere/"}"#).fields == ["cursor"])
            #expect(try await keys(on: node) == ["active 0 0", "unused 0 0"])
            node.cluster.foundMembers(2)
            let refused = try await node.post(path, "{}")
            #expect(refused.status == 409 && refused.text.contains("n2 did not report its keyring"))
            #expect(try await keys(on: node) == ["active 0 0", "unknown 0 0"])
        }
    }
}
