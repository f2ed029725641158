public import ClusterState
public import Logging
public import Raft
import RaftServer
import Synchronization
import Threads

/// Everything about who somebody is; one on each node.
///
/// It decides nothing that another node would decide otherwise: users, logins and keys are in the replicated state,
/// each request looks there, and so whoever is disabled or logged out is out everywhere at once. In memory are only
/// what saves work (tokens checked a moment ago) and what strangers could fill the state with (wrong passwords).
public final class AccessControl: AccessPolicy {
    /// How often a change is tried again that met another one.
    static let attempts = 5

    let log: any AccessLog
    let node: NodeID
    let operatorKey: OperatorKey?
    let identityProvider: IdentityProvider?
    let configuration: AccessConfiguration
    let clock: @Sendable () -> UInt64
    let silence: @Sendable () -> Duration?
    let failed: @Sendable (Act, String) -> Void
    let signer: TokenSigner
    let verifiedTokens: VerifiedTokens
    let passwords: BlockingThreads
    let nobodysPassword: PasswordHash
    let addressFailures: FailureCounts
    /// Of one address at one account.
    let pairFailures: FailureCounts
    let accountFailures: FailureCounts
    /// As it was published last, and when.
    let keySet = Mutex<(text: String, madeAt: UInt64)?>(nil)
    let keyUses = KeyUses()
    private let renewal = Mutex<Task<Void, Never>?>(nil)

    /// - Parameters:
    ///   - operatorKey: opens everything, also without users and without a log.
    ///   - identityProvider: vouches for users, and its tokens are good here.
    ///   - clock: wall time in microseconds since 1970.
    ///   - silence: for how long this node has heard no leader; nil if it never has. Must not wait.
    ///   - failed: is told of every login that was refused, with the tenant, for the audit chain. Must not wait.
    public init(
        log: any AccessLog, node: NodeID, operatorKey: OperatorKey?, identityProvider: IdentityProvider? = nil,
        configuration: AccessConfiguration = AccessConfiguration(), clock: @escaping @Sendable () -> UInt64,
        silence: @escaping @Sendable () -> Duration? = { .zero }, logger: Logger,
        failed: @escaping @Sendable (Act, String) -> Void
    ) {
        self.log = log
        self.node = node
        self.operatorKey = operatorKey
        self.identityProvider = identityProvider
        self.configuration = configuration
        self.clock = clock
        self.silence = silence
        self.failed = failed
        signer = TokenSigner(
            log: log, tenant: Self.tenant, node: node, keySeconds: configuration.signingKeySeconds, clock: clock,
            logger: logger)
        verifiedTokens = VerifiedTokens(limit: configuration.keptTokens)
        passwords = BlockingThreads(
            name: "amas-password", threads: configuration.passwordThreads, waiting: configuration.waitingPasswords)
        nobodysPassword = PasswordHash(nobodysWith: configuration.passwordCost)
        addressFailures = FailureCounts(
            limit: configuration.failuresPerAddress, seconds: configuration.failureSeconds,
            sources: configuration.countedSources)
        pairFailures = FailureCounts(
            limit: configuration.failuresPerAccount, seconds: configuration.failureSeconds,
            sources: configuration.countedSources)
        accountFailures = FailureCounts(
            limit: configuration.failuresPerAccount * AccessConfiguration.addressesPerAccount,
            seconds: configuration.failureSeconds, sources: configuration.countedSources)
    }

    /// A deployment has one tenant (`docs/concepts.md`).
    static var tenant: String { "default" }
    var tenant: String { Self.tenant }

    /// Signs a checkpoint of the audit chain: a compact JWS, or nil while this node has no key.
    public func sign(checkpoint payload: [UInt8]) -> String? { signer.sign(checkpoint: payload) }

    /// Publishes the key with which this node signs, and renews it until `stop`. Before that nobody can log in here.
    /// Learns the identity provider's keys likewise.
    public func start() {
        renewal.withLock { renewal in
            guard renewal == nil else { return }
            renewal = Task { [signer, identityProvider] in
                await withDiscardingTaskGroup { group in
                    group.addTask { await signer.run() }
                    if let identityProvider { group.addTask { await identityProvider.run() } }
                }
            }
        }
    }

    public func stop() async {
        let task = renewal.withLock { renewal in
            defer { renewal = nil }
            return renewal
        }
        task?.cancel()
        await task?.value
    }

    // MARK: The log

    func propose(_ body: Command.OneOf_Body, act: Act? = nil) async throws(AccessFailure) -> Outcome {
        do throws(RequestError) {
            return try await log.propose(body, tenant: tenant, act: act?.redacted)
        } catch {
            throw .log(error)
        }
    }

    /// - Throws: `rejected` as well.
    func commit(_ body: Command.OneOf_Body, act: Act?) async throws(AccessFailure) {
        if case .rejected(let rejection) = try await propose(body, act: act) { throw .rejected(rejection) }
    }

    /// Returns once this node knows all that was written anywhere before: a proposal that changes nothing has come
    /// back.
    func catchUp() async throws(AccessFailure) {
        try await commit(.credentialsRemoved(CredentialsRemoved()), act: nil)
    }
}
