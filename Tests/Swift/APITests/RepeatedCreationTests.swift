import Access
import ClusterState
import HTTPTypes
import JSON
import LoopbackClient
import Testing
import TextEncoding

@testable import APICore

/// A client that has lost the answer asks again, with the same `Idempotency-Key`, and another node may answer.
@Suite("Repeated creations")
struct RepeatedCreationTests {
    private static let headers = ["Idempotency-Key": "k"]

    /// Asks the first node, then both again, and then for something else.
    private func repeated(
        _ path: String, _ body: String, _ other: String, role: Role
    ) async throws -> (first: HTTPReply, again: [HTTPReply], conflict: HTTPReply) {
        var replies: [HTTPReply] = []
        try await TestNode.runWithUsers { node async throws in
            let key = try await node.newcomer("ann", role)
            try await TestNode.run(cluster: node.cluster) { second async throws in
                for (node, body) in [(node, body), (node, body), (second, body), (second, other)] {
                    replies.append(try await node.request("POST", path, Self.headers, body: body, key: key))
                }
            }
            let counted = try await node.get("/metrics").text
            #expect(counted.contains("amas_idempotency_replays_total 1"), "each node counts its own")
        }
        return (replies[0], Array(replies[1...2]), replies[3])
    }

    private func expectConflict(_ reply: HTTPReply) {
        #expect(reply.status == 422 && reply.problem == "idempotency_conflict", "\(reply.text)")
    }

    /// A node of another release must find the same digest under the key, or a retry through it would get 422.
    @Test("the stored digest is the SHA-256 of the body's own bytes")
    func digest() async throws {
        let body = #"{ "title":"\u00e9\/é","task_type":"code_analysis","parameters":{"code":"x"},"priority":1e0 }"#
        try await TestNode.run { node async throws in
            #expect(try await node.request("POST", "/api/v1/tasks", Self.headers, body: body).status == 201)
            let stored = node.cluster.proposals.compactMap { command -> [UInt8]? in
                guard case .submitTask(let submit) = command else { return nil }
                return Array(submit.idempotency.bodyDigest)
            }
            #expect(
                stored.map(Hexadecimal.text) == ["1c6e7a0ff214f26a88e11b6f0287f6d97f3ee297ed8abb0e8b51c047d5903a94"])
        }
    }

    @Test("a user is made once; only the very body is the same request, its password included")
    func users() async throws {
        let body = #"{"name":"bob","roles":["viewer"],"password":"\#(TestNode.password)"}"#
        let other = body.replacing("correct", with: "another")
        let (first, again, conflict) = try await repeated("/api/v1/users", body, other, role: .admin)
        #expect(first.status == 201 && first.headers["idempotency-replayed"] == nil)
        for reply in again {
            #expect(reply.status == 201 && reply.headers["idempotency-replayed"] == "true")
            #expect(reply.body == first.body && reply.headers["location"] == first.headers["location"])
        }
        expectConflict(conflict)
    }

    @Test("a key is made once, and told once: who has lost it learns which one to remove")
    func keys() async throws {
        let path = "/api/v1/auth/api-keys"
        let (first, again, conflict) = try await repeated(path, #"{"title":"ci"}"#, #"{"title":"cd"}"#, role: .user)
        #expect(first.status == 201 && first.json["key"]?.stringValue?.hasPrefix("amas_") == true)
        for reply in again {
            #expect(reply.status == 201 && reply.headers["idempotency-replayed"] == "true")
            #expect(reply.json["key"] != nil && reply.json["key"]?.stringValue == nil)
            #expect(reply.headers["cache-control"] == "no-store")
            #expect(reply.json["key_id"]?.stringValue == first.json["key_id"]?.stringValue)
        }
        expectConflict(conflict)
    }

    @Test("an agent is made once")
    func agents() async throws {
        let body = #"{"name":"Reviewer","prompt":"Review.","tools":["functions"],"task_types":["ada_review"]}"#
        let other = body.replacing("Review.", with: "Look.")
        let (first, again, conflict) = try await repeated("/api/v1/agents", body, other, role: .manager)
        #expect(first.status == 201, "\(first.text)")
        for reply in again {
            #expect(reply.status == 201 && reply.headers["idempotency-replayed"] == "true")
            #expect(reply.headers["etag"] == first.headers["etag"])
        }
        expectConflict(conflict)
    }

    @Test("a request takes a key and keeps to it, or refuses it before anything is done")
    func refusedKeys() async throws {
        try await TestNode.runWithUsers { node async throws in
            var refused: Set<String> = []
            for route in node.server.routes where route.method == .post && !route.traits.isProxied {
                let reply = try await node.post(route.path.filter { !"{}".contains($0) }, "{}", Self.headers)
                let isTaken = route.headers.contains("Idempotency-Key")
                #expect((reply.fields == ["Idempotency-Key"]) == !isTaken, "\(route.operation): \(reply.text)")
                if !isTaken { refused.insert(route.operation) }
            }
            #expect(refused.isSuperset(of: ["add_member", "replace_member", "transfer_leadership"]))
        }
    }

    @Test("what is gone since is not made again, and the audit chain tells a repetition from a creation")
    func gone() async throws {
        try await TestNode.runWithUsers { node async throws in
            let body = #"{"name":"bob","roles":["viewer"]}"#
            #expect(try await node.post("/api/v1/users", body, Self.headers).status == 201)
            #expect(try await node.post("/api/v1/users", body, Self.headers).status == 201)
            #expect(try await node.request("DELETE", "/api/v1/users/bob").status == 204)
            let late = try await node.post("/api/v1/users", body, Self.headers)
            #expect(late.status == 409 && late.text.contains("since been deleted"))
            let records = node.auditRecords.filter { $0["action"]?.stringValue == "user.create" }
            #expect(records.allSatisfy { $0["result"]?.stringValue == "done" })
            #expect(records.map { $0["details"]?.stringValue ?? "" } == ["", "replayed", "replayed"])
        }
    }
}
