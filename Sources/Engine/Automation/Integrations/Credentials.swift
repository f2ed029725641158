import ClusterState
import Egress
import FoundationEssentials
import Integrations
import Secrets
import SwiftProtobuf

/// The content of an integration's named secret.
struct Credentials: Codable, Sendable, CustomReflectable {
    struct Token: Codable, Sendable {
        var value: String
        /// Nil if it lasts until it is rejected.
        var expiresWall: Wall?
        var baseURL: String?
    }

    var values: [String: String]
    /// The access token that the last refresh brought.
    var token: Token?
    /// The credential `webhook_secret` that a platform has offered, until a user has collected it.
    var offer: String?

    var customMirror: Swift.Mirror { Swift.Mirror(self, children: []) }

    func account(of integration: Integration) -> Account {
        Account(config: integration.config, credentials: values.mapValues(Secret.init))
    }
}

extension Automation {
    /// The secret has no owner, so no task can use it.
    func sealing(
        _ credentials: Credentials, of integration: Integration, in state: ClusterState
    ) async throws(AutomationError) -> SecretChanged {
        let plain = (try? JSONEncoder().encode(credentials)) ?? Data()
        guard plain.count <= 16 << 10 else { throw .invalid("credentials", "must be at most 16 KiB together") }
        var change = removing(secretOf: integration, in: state)
        change.record.origin = integration.origin
        do throws(SecretError) {
            try await vault.seal(
                Secret(String(decoding: plain, as: UTF8.self)), in: &change.record, tenant: tenant, name: change.name)
        } catch {
            throw AutomationError(sealing: error)
        }
        return change
    }

    /// Fails if credentials could not be stored now.
    func checkSealing() async throws(AutomationError) {
        do throws(SecretError) {
            try await vault.checkSealing()
        } catch {
            throw AutomationError(sealing: error)
        }
    }

    func removing(secretOf integration: Integration, in state: ClusterState) -> SecretChanged {
        var change = SecretChanged()
        change.name = integration.secretName
        change.observedRevision = state.secret(tenant: tenant, name: change.name)?.revision ?? 0
        return change
    }

    func credentials(of integration: Integration, in state: ClusterState) async throws(AutomationError) -> Credentials {
        guard let record = state.secret(tenant: tenant, name: integration.secretName),
            record.origin == integration.origin
        else { throw .conflict("the integration's credentials are missing; set them again") }
        let secret = try await open(record, named: integration.secretName)
        guard let credentials = try? JSONDecoder().decode(Credentials.self, from: Data(secret.reveal().utf8)) else {
            throw .conflict(SecretError.damaged.description)
        }
        return credentials
    }

    func open(_ record: SecretRecord, named name: String) async throws(AutomationError) -> Secret {
        do throws(SecretError) {
            return try await vault.open(record, tenant: tenant, name: name)
        } catch {
            throw error == .damaged ? .conflict(error.description) : .unavailable(error.description)
        }
    }
}

extension AutomationError {
    fileprivate init(sealing error: SecretError) {
        self = error.isTemporary ? .unavailable(error.description) : .conflict(error.description)
    }
}

extension Integration {
    fileprivate var origin: String { (try? EgressURL(config.baseURL))?.endpoint.description ?? "" }
}
