package import APICore
import APISupport
import Access
import ClusterState
import Egress
import HTTPTypes
import JSON
import Orchestration
import RaftServer
package import Secrets
import SwiftProtobuf
import Telemetry
import TextEncoding

/// Named secrets. No route returns a value.
package struct SecretRoutes: RouteGroup, RequestHandler {
    static let namePattern: String = "^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$"
    private static let fields: [String] = ["value", "host", "username", "users"]

    package let context: APIContext
    private let vault: SecretVault?

    package init(_ context: APIContext, vault: SecretVault?) {
        self.context = context
        self.vault = vault
    }

    package var schemas: [NamedSchema] { Schemas.secrets }

    package var routes: [Route] {
        let readers = Route.Access.needsOne(of: [.useSecrets, .changeSecrets])
        let writers = Route.Access.needsOne(of: [.writeSecrets, .changeSecrets])
        let (all, one) = ("/api/v1/secrets", "/api/v1/secrets/{secret_name}")
        return [
            Route(
                method: .get, path: all, access: readers, operation: "list_secrets",
                summary: "List the secrets that you own or may use, without their values.",
                query: PageRequest.parameters,
                responses: [.init(200, "A page of secrets.", schema: "SecretList")], handler: list),
            Route(
                method: .post, path: all, access: writers, operation: "create_secret",
                summary: "Store a credential for one host.", body: .json(schema: "NewSecret", isOptional: false),
                responses: [
                    .init(201, "The secret, without its value.", schema: "Secret"),
                    .init(409, "The name is in use, or the node has no keyring.", schema: "Problem"),
                ], handler: create),
            Route(
                method: .get, path: one, access: readers, operation: "read_secret", summary: "Describe a secret.",
                responses: [.init(200, "The secret, without its value.", schema: "Secret")], handler: read),
            Route(
                method: .put, path: one, access: writers, operation: "replace_secret",
                summary: "Replace a secret. Every change needs the value again.",
                body: .json(schema: "SecretChange", isOptional: false),
                responses: [.init(200, "The secret, without its value.", schema: "Secret")], handler: replace),
            Route(
                method: .delete, path: one, access: writers, operation: "delete_secret", summary: "Delete a secret.",
                responses: [.init(204, "Deleted.")], handler: delete),
        ]
    }

    private func list(_ call: Call) async throws(Problem) -> Answer {
        let (request, state) = (try PageRequest(call, limits), try await cluster.newest())
        let visible = state.secrets(tenant: call.tenant).filter { $0.record.isVisible(to: call.caller) }
        return request.page(of: visible, id: \.name).answer("secrets", from: state, to: call) { json, secret in
            json.object { secret.record.write(to: &$0, named: secret.name, in: state, call) }
        }
    }

    private func read(_ call: Call) async throws(Problem) -> Answer {
        let record = try await secret(call)
        return .json { record.write(to: &$0, named: call.parameters[0], in: cluster.state, call) }
    }

    private func create(_ call: Call) async throws(Problem) -> Answer {
        var fields = try BodyFields(of: call, known: ["name"] + Self.fields, limits)
        let name = fields.requiredText("name", 1...64)
        let isName = name.utf8.enumerated().allSatisfy { place, byte in
            byte.isDigit || (0x61...0x7A).contains(byte | 0x20) && byte >= 0x41
                || place > 0 && "._-".utf8.contains(byte)
        }
        if !isName { fields.refuse("name", "must be letters, digits, dots, hyphens and underscores") }
        let (record, value) = try draft(&fields, owner: call.caller.name)
        guard try await cluster.newest().secret(tenant: call.tenant, name: name) == nil else {
            throw Problem(.wrongState, "a secret with this name exists")
        }
        var answer = try await store(record, value, named: name, replacing: 0, call)
        (answer.status, answer.headers[.location]) = (201, "/api/v1/secrets/\(name)")
        return answer
    }

    private func replace(_ call: Call) async throws(Problem) -> Answer {
        var fields = try BodyFields(of: call, known: Self.fields, limits)
        let known = try await ownSecret(call)
        // An administrator takes over the secret of a user who has lost access, or it would still not work.
        let isOrphaned =
            cluster.state.revocation(of: Grant(user: known.owner), tenant: call.tenant, needing: .user) != nil
        let (record, value) = try draft(&fields, owner: isOrphaned ? call.caller.name : known.owner)
        return try await store(record, value, named: call.parameters[0], replacing: known.revision, call)
    }

    private func delete(_ call: Call) async throws(Problem) -> Answer {
        var command = SecretChanged()
        (command.name, command.observedRevision) = (call.parameters[0], try await ownSecret(call).revision)
        try await propose(command, call)
        return Answer(status: 204)
    }

    private func secret(_ call: Call) async throws(Problem) -> SecretRecord {
        guard let record = try await cluster.newest().secret(tenant: call.tenant, name: call.parameters[0]),
            record.isVisible(to: call.caller)
        else { throw Problem(.notFound, "secret not found") }
        return record
    }

    private func ownSecret(_ call: Call) async throws(Problem) -> SecretRecord {
        let record = try await secret(call)
        guard !record.owner.isEmpty else {
            throw Problem(.forbidden, "the secret holds an integration's credentials; change the integration instead")
        }
        guard record.owner == call.caller.name || call.caller.may(.changeSecrets) else {
            throw Problem(.forbidden, "the secret belongs to another user")
        }
        return record
    }

    private func draft(_ fields: inout BodyFields, owner: String) throws(Problem) -> (SecretRecord, Secret) {
        var record = SecretRecord()
        let value = fields.requiredText("value", 1...limits.secretBytes)
        let host = fields.requiredText("host", 1...255)
        record.username = fields.text("username", 0...Limits.version1.principalBytes) ?? ""
        record.users = fields.texts("users", 1...limits.userNameBytes, atMost: Limits.version1.secretUsers) ?? []
        record.owner = owner
        if let url = try? EgressURL(host.contains("://") ? host : "https://\(host)"), url.pathAndQuery == "/" {
            record.origin = url.endpoint.description
        } else if !host.isEmpty {
            fields.refuse("host", "must be a host name with an optional scheme and port, such as github.com")
        }
        if record.username.contains(":") { fields.refuse("username", "must not contain a colon") }
        try fields.check()
        return (record, Secret(value))
    }

    private func store(
        _ record: SecretRecord, _ value: Secret, named name: String, replacing revision: UInt64, _ call: Call
    ) async throws(Problem) -> Answer {
        let vault = try cluster.state.require(vault)
        var command = SecretChanged()
        (command.name, command.record, command.observedRevision) = (name, record, revision)
        command.record.apiKey = call.caller.grant(in: cluster.state).apiKey
        do throws(SecretError) {
            try await vault.seal(value, in: &command.record, tenant: call.tenant, name: name)
        } catch {
            throw Problem(error.isLocal ? .notReady : .wrongState, error.description)
        }
        try await propose(command, call)
        let stored = cluster.state.secret(tenant: call.tenant, name: name) ?? command.record
        return .json { stored.write(to: &$0, named: name, in: cluster.state, call) }
    }

    private func propose(_ command: SecretChanged, _ call: Call) async throws(Problem) {
        let body = Command.OneOf_Body.secretChanged(command)
        let outcome: Outcome
        do throws(RequestError) {
            outcome = try await cluster.propose(body, tenant: call.tenant, act: call.act(body.resource))
        } catch {
            throw Problem(write: error)
        }
        guard case .rejected(let rejection) = outcome else { return }
        throw rejection == .stale
            ? Problem(.wrongState, "the secret was modified concurrently; retry the request") : Problem(rejection)
    }
}

extension SecretRecord {
    fileprivate func isVisible(to caller: Principal) -> Bool { isUsable(by: caller.name) || caller.may(.changeSecrets) }

    fileprivate func write(to json: inout JSONWriter, named name: String, in state: ClusterState, _ call: Call) {
        json.field("name", name)
        json.field("host", origin.hasPrefix("https://") ? String(origin.dropFirst("https://".count)) : origin)
        json.field("username", username)
        json.field("owner", owner)
        json.field("users", strings: users)
        json.field("key_id", keyID)
        json.field("revoked_reason", state.revocation(of: self, tenant: call.tenant))
        json.field("updated_at", WallTime(unsigned: updatedWall).rfc3339)
    }
}
