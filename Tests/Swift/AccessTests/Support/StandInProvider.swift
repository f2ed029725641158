import Egress
import Foundation
import Logging
import LoopbackServer
import Synchronization
import Testing
import TestSupport

@testable import Access

/// An identity provider that says what a test wants. It calls this cluster `amas`.
final class StandInProvider: Sendable {
    struct Words: Sendable {
        /// As JSON Web Keys.
        var keys: [String]
        /// What the metadata says in place of its address.
        var issuer: String?
        /// For whatever code.
        var idToken = ""
        var isAway = false
    }

    /// What the server's threads read.
    private final class Script: Sendable {
        let words: Mutex<Words>
        let asked = Journal<String>()

        init(_ words: Words) { self.words = Mutex(words) }
    }

    let key: SigningKey
    private let script: Script
    private let server: LoopbackServer
    private let log: TestLog
    /// For what nodes keep of it: they write in the background, whenever a test ends.
    private let folder: TemporaryFolder

    init(_ log: TestLog) throws {
        let key = SigningKey(madeAt: 0)
        let script = Script(Words(keys: [key.jwk]))
        self.log = log
        folder = try TemporaryFolder()
        self.key = key
        self.script = script
        server = try LoopbackServer { connection, request in
            let words = script.words.withLock { $0 }
            if words.isAway { return .close }
            script.asked.add(request.target)
            let address = "http://\(request["host"] ?? "")"
            switch request.target {
            case "/.well-known/openid-configuration":
                try connection.respond(
                    200,
                    #"{"issuer":"\#(words.issuer ?? address)","authorization_endpoint":"\#(address)/login","#
                        + #""token_endpoint":"\#(address)/token","jwks_uri":"\#(address)/keys"}"#)
            case "/keys": try connection.respond(200, #"{"keys":[\#(words.keys.joined(separator: ","))]}"#)
            default: try connection.respond(200, #"{"id_token":"\#(words.idToken)"}"#)
            }
            return .keep
        }
    }

    deinit { server.stop() }

    var issuer: String { server.url("") }
    func say(_ change: (inout Words) -> Void) { script.words.withLock { change(&$0) } }
    /// How often it was asked for its keys.
    var readings: Int { script.asked.events.count { $0 == "/keys" } }

    /// Where a node keeps what it has published.
    func newFile() -> String { "\(folder.path)/\(UUID().uuidString)" }

    /// What a node has of it.
    /// - Parameter file: nil for a new one.
    func client(file: String? = nil, change: (inout IdentityProviderSettings) -> Void = { _ in }) throws -> IdentityProvider {
        var settings = try IdentityProviderSettings(
            issuer: issuer, clientID: "amas", redirectURL: "https://amas.example.org/api/v1/auth/oidc/callback")
        settings.rolesClaim = "realm_access.roles"
        settings.roleMap = [(group: "ops", role: .clusterAdmin)]
        change(&settings)
        var policy = EgressPolicy()
        policy.operatorEndpoints = [settings.endpoint]
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        return IdentityProvider(
            settings, client: EgressClient(policy: policy, logger: logger), file: file ?? newFile(),
            clock: { [log] in log.time }, logger: logger)
    }

    // MARK: Tokens

    var header: String { #"{"alg":"ES256","typ":"JWT","kid":"\#(key.id)"}"# }

    /// Of alice, for five minutes from now on.
    func payload(nonce: String = "") -> String {
        let now = log.time / 1_000_000
        return #"{"iss":"\#(issuer)","sub":"alice-1","aud":"amas","iat":\#(now),"exp":\#(now + 300),"#
            + #""nonce":"\#(nonce)","preferred_username":"Alice","realm_access":{"roles":["ops","staff"]}}"#
    }

    func token(header: String? = nil, payload: String? = nil, by key: SigningKey? = nil) throws -> String {
        let text =
            Base64.urlText((header ?? self.header).utf8) + "." + Base64.urlText((payload ?? self.payload()).utf8)
        return text + "." + Base64.urlText(try #require((key ?? self.key).signature(of: Array(text.utf8))))
    }
}
