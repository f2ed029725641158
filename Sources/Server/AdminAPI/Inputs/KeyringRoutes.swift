package import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
package import Orchestration
import RaftServer

/// Lists what the keyring's keys seal, and seals it again. No route returns a key or a value.
package struct KeyringRoutes: RouteGroup, RequestHandler {
    private static let cursorBytes = 1...256

    package let context: APIContext
    private let keyring: KeyringService

    package init(_ context: APIContext, keyring: KeyringService) {
        self.context = context
        self.keyring = keyring
    }

    package var schemas: [NamedSchema] { Schemas.keyring }

    package var routes: [Route] {
        // Both take as long as the stores need, so they do not count for the latency objective.
        let traits = RouteTraits(requestClass: .waiting)
        return [
            Route(
                method: .get, path: "/api/v1/keyring", access: .needs(.changeSecrets), traits: traits,
                operation: "read_keyring", summary: "List the keys of the keyring, and count what each one seals.",
                responses: [.init(200, "The keys, and what could not be checked.", schema: "Keyring")], handler: read),
            Route(
                method: .post, path: "/api/v1/keyring/reseal", access: .needs(.changeSecrets), traits: traits,
                operation: "reseal_keyring",
                summary: "Seal stored values again with the first key. Repeat it with next_cursor until that is null.",
                body: .json(schema: "ResealRequest", isOptional: true),
                responses: [
                    .init(200, "What this request has resealed.", schema: "ResealResult"),
                    .init(409, "The keyrings may differ, or an upgrade is not finished.", schema: "Problem"),
                ], handler: reseal),
        ]
    }

    private func read(_ call: Call) async throws(Problem) -> Answer {
        let report = try await withKeyring { keyring async throws(KeyringError) in try await keyring.list() }
        return .json { json in
            json.name("keys")
            json.array(of: report.keys) { json, key in
                json.object { json in
                    json.field("key_id", key.id)
                    json.field("status", key.status.rawValue)
                    json.field("seals", counts: key.seals)
                }
            }
            json.field("unsealed", counts: report.unsealed)
            json.name("nodes")
            json.array(of: report.nodes) { json, node in
                json.object { json in
                    json.field("name", node.name)
                    json.name("key_ids")
                    if let ids = node.keyIDs { json.array(of: ids) { $0.string($1) } } else { json.null() }
                }
            }
            json.field("unchecked", strings: report.unchecked)
        }
    }

    private func reseal(_ call: Call) async throws(Problem) -> Answer {
        var fields = try BodyFields(of: call, known: ["cursor"], limits)
        let text = fields.text("cursor", Self.cursorBytes)
        try fields.check()
        guard let cursor = text.map({ ResealCursor($0) }) ?? ResealCursor.start else {
            throw .invalid("cursor", "must be the next_cursor of an earlier response")
        }
        let result: ResealResult
        do throws(Problem) {
            result = try await withKeyring { keyring async throws(KeyringError) in
                try await keyring.reseal(from: cursor)
            }
        } catch {
            // The pass may have resealed some values before it failed.
            note(.failed, "keyring", call)
            throw error
        }
        note(.done, "keyring/\(result.keyID)", call)
        return .json { json in
            json.field("key_id", result.keyID)
            json.field("resealed", counts: result.resealed)
            json.name("failures")
            json.array(of: result.failures) { json, failure in
                json.object { json in
                    json.field("kind", failure.kind.rawValue)
                    json.field("name", failure.name)
                    json.field("reason", failure.reason)
                }
            }
            json.field("next_cursor", result.next?.description)
        }
    }

    private func withKeyring<Value: Sendable>(
        _ body: @escaping @Sendable (KeyringService) async throws(KeyringError) -> Value
    ) async throws(Problem) -> Value {
        try await Problem.offLoop { [keyring] in
            do throws(KeyringError) {
                return try await body(keyring)
            } catch {
                throw Problem(error)
            }
        }
    }
}

extension Problem {
    fileprivate init(_ error: KeyringError) {
        switch error {
        case .read(.noQuorum), .read(.cutOff): self.init(.noQuorum, "the keyring commands need a quorum")
        case .read(let cause): self.init(read: cause)
        case .write(let cause): self.init(write: cause)
        case .nodesDisagree(let reason): self.init(.wrongState, "cannot reseal: \(reason)")
        case .versionNotActive:
            self.init(
                .wrongState,
                "a reseal needs state machine version \(ClusterState.resealSince), which starts once all nodes have been "
                    + "upgraded and run without cluster.compat_version")
        case .store(let reason): self.init(.storeUnavailable, "the reseal can be repeated; it stopped at \(reason)")
        }
    }
}

extension JSONWriter {
    fileprivate mutating func field(_ name: StaticString, counts: [SealedKind: Int]) {
        self.name(name)
        object { json in
            for kind in SealedKind.allCases {
                json.name(kind.rawValue)
                json.integer(counts[kind] ?? 0)
            }
        }
    }
}
