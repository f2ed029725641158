import ClusterState
import Logging
import Raft
import SwiftProtobuf
import Synchronization
import Threads

/// Signs this node's tokens, with a key that all nodes know from the state.
///
/// The key is made at the start and kept in memory only, so there is none to steal from a disk. The next one is
/// published when half of its time is over, or when the state lacks it: what it has signed is then still good for
/// longer than any token lasts.
final class TokenSigner: Sendable {
    private static let checkInterval: Duration = .seconds(1)
    private static let firstKeyWait = Duration.seconds(4)
    private static let firstKeyPoll = Duration.milliseconds(50)

    private let log: any AccessLog
    private let tenant: String
    private let node: NodeID
    private let keySeconds: UInt64
    private let clock: @Sendable () -> UInt64
    private let logger: Logger
    private let current = Mutex<SigningKey?>(nil)

    init(
        log: any AccessLog, tenant: String, node: NodeID, keySeconds: UInt64, clock: @escaping @Sendable () -> UInt64,
        logger: Logger
    ) {
        self.log = log
        self.tenant = tenant
        self.node = node
        self.keySeconds = keySeconds
        self.clock = clock
        self.logger = logger
    }

    var isReady: Bool { current.withLock { $0 != nil } }

    /// A node is ready a moment before its first key is published, so a login waits for that.
    func requireKey() async throws(AccessFailure) {
        let deadline = ContinuousClock.now + Self.firstKeyWait
        while !isReady {
            guard ContinuousClock.now < deadline, !Task.isCancelled else { throw .refused(.unavailable) }
            try? await Task.sleep(for: Self.firstKeyPoll)
        }
    }

    /// - Throws: `unavailable` while this node has no key.
    func sign(_ claims: TokenClaims, for purpose: TokenPurpose) throws(AccessFailure) -> String {
        guard let key = current.withLock({ $0 }),
            let text = SignedToken.text(of: claims, for: purpose, signedWith: key)
        else { throw .refused(.unavailable) }
        return text
    }

    /// A compact JWS over any payload; its type keeps it from being taken for a token. Nil while this node has no key.
    func sign(checkpoint payload: [UInt8]) -> String? {
        current.withLock { $0 }.flatMap { key in
            key.signed(payload, header: #"{"alg":"ES256","typ":"checkpoint+jws","kid":"\#(key.id)"}"#)
        }
    }

    /// Until the task is cancelled.
    func run() async {
        while !Task.isCancelled {
            await renew()
            try? await Task.sleep(untilNextMultipleOf: Self.checkInterval)
        }
    }

    /// Publishes a key if it is time for one. What does not succeed is repeated with the next check.
    func renew() async {
        let now = clock()
        if let key = current.withLock({ $0 }), now.isWithin(keySeconds * 1_000_000 / 2, of: key.madeAt),
            log.state.credential(tenant: tenant, id: key.id) != nil
        {
            return
        }
        let key = SigningKey(madeAt: now)
        let command = CredentialPut.with {
            $0.id = key.id
            $0.spec.signingKey.jwk = key.jwk
            $0.spec.signingKey.nodeID = node.rawValue
            $0.lifetimeMilliseconds = keySeconds * 1_000
        }
        let outcome = try? await log.propose(
            .credentialPut(command), tenant: tenant, act: .publication(of: key.jwk, id: key.id, by: node))
        if case .done? = outcome {
            current.withLock { $0 = key }
        } else {
            let reason = outcome.map { "\($0)" } ?? "no response from the Raft log"
            logger.debug("the token signing key is not published yet", metadata: ["reason": "\(reason)"])
        }
    }
}
