public import Egress
import FoundationEssentials
public import Logging
import Synchronization
import Threads

/// An identity provider that vouches for users here (OpenID Connect Core 1.0). One on each node.
///
/// It is asked when somebody logs in. Its tokens are checked with the keys that it has published, without a question:
/// they are read every hour, when a token names one that is not known, and kept in a file. So whoever has a valid token
/// is let in while the provider is away, also after a restart.
public final class IdentityProvider: Sendable {
    private static let checkInterval = Duration.seconds(5)
    /// What it publishes is read again after this.
    private static let freshMicroseconds: UInt64 = 60 * 60 * 1_000_000
    /// And is no longer believed after this: no token lasts as long.
    private static let longestMicroseconds: UInt64 = 48 * 60 * 60 * 1_000_000
    /// Tokens that name keys which do not exist are free; questions to the provider are not.
    private static let pauseMicroseconds: UInt64 = 60 * 1_000_000
    private static let pauseAfterFailureMicroseconds: UInt64 = 5 * 1_000_000

    struct Published: Sendable {
        var documents: ProviderDocuments
        var keys: [ProviderKey]

        /// Nil if no token could be checked with it.
        init?(_ documents: ProviderDocuments) {
            let keys = documents.keySet.usable
            if keys.isEmpty { return nil }
            self.documents = documents
            self.keys = keys
        }
    }

    private struct State {
        var published: Published?
        var reading: Task<Void, Never>?
        /// Microseconds since 1970.
        var mayReadAt: UInt64 = 0
        var isAway = false
    }

    let settings: IdentityProviderSettings
    let client: EgressClient
    let clock: @Sendable () -> UInt64
    let logger: Logger
    private let file: String
    private let state: Mutex<State>

    /// Blocks on the disk.
    ///
    /// - Parameters:
    ///   - client: its policy must know the settings' `endpoint`.
    ///   - file: keeps what the provider has published.
    ///   - clock: wall time in microseconds since 1970.
    public init(
        _ settings: IdentityProviderSettings, client: EgressClient, file: String,
        clock: @escaping @Sendable () -> UInt64, logger: Logger
    ) {
        self.settings = settings
        self.client = client
        self.file = file
        self.clock = clock
        self.logger = logger
        let known = ProviderDocuments(file: file, issuer: settings.issuer)
        state = Mutex(State(published: known.flatMap(Published.init)))
    }

    /// Until the task is cancelled: nobody should have to wait for the keys, nor be let in by one that is withdrawn.
    func run() async {
        while !Task.isCancelled {
            let readAt = state.withLock { $0.published?.documents.readAt } ?? 0
            if !clock().isWithin(Self.freshMicroseconds, of: readAt) { _ = read() }
            try? await Task.sleep(for: Self.checkInterval)
        }
    }

    /// What it has published; nil if nobody knows, or that was too long ago.
    var published: Published? {
        let known = state.withLock { $0.published }
        return known.flatMap { clock().isWithin(Self.longestMicroseconds, of: $0.documents.readAt) ? $0 : nil }
    }

    /// Reads again what it publishes, once for all who wait for it. Nil: that was done a moment ago.
    func read() -> Task<Void, Never>? {
        let now = clock()
        return state.withLock { state in
            if let reading = state.reading { return reading }
            let wasSetBack = state.mayReadAt > now + 2 * Self.pauseMicroseconds
            guard now >= state.mayReadAt || wasSetBack else { return nil }
            let reading = Task { await self.readDocuments() }
            state.reading = reading
            return reading
        }
    }

    private func readDocuments() async {
        do throws(ProviderTrouble) {
            let known = try await documents()
            let wasAway = ended(with: known, nextAfter: Self.pauseMicroseconds)
            if wasAway {
                logger.notice("the identity provider is reachable again", metadata: ["issuer": "\(settings.issuer)"])
            }
            keep(known.documents)
        } catch {
            let wasAway = ended(with: nil, nextAfter: Self.pauseAfterFailureMicroseconds)
            logger.log(
                level: wasAway ? .debug : .warning, "cannot fetch the identity provider's signing keys",
                metadata: ["issuer": "\(settings.issuer)", "reason": "\(error)"])
        }
    }

    /// - Returns: whether the time before failed.
    private func ended(with published: Published?, nextAfter pause: UInt64) -> Bool {
        let now = clock()
        return state.withLock { state in
            defer { state.isAway = published == nil }
            if let published { state.published = published }
            state.reading = nil
            state.mayReadAt = now + pause
            return state.isAway
        }
    }

    private func documents() async throws(ProviderTrouble) -> Published {
        let issuer = settings.issuer.hasSuffix("/") ? String(settings.issuer.dropLast()) : settings.issuer
        var metadata = try await document(
            ProviderDocuments.Metadata.self, at: "\(issuer)/.well-known/openid-configuration")
        guard metadata.issuer == settings.issuer else {
            throw ProviderTrouble("the discovery document names another issuer")
        }
        // Browsers are sent there.
        metadata.authorizationEndpoint = try url(metadata.authorizationEndpoint).text
        let keySet = try await document(ProviderDocuments.KeySet.self, at: metadata.keySetURL)
        let documents = ProviderDocuments(metadata: metadata, keySet: keySet, readAt: clock())
        guard let published = Published(documents) else {
            throw ProviderTrouble("the identity provider has no usable signing key")
        }
        return published
    }

    /// In the background: a disk that does not answer keeps nobody waiting.
    private func keep(_ documents: ProviderDocuments) {
        let (file, logger) = (file, logger)
        _ = DedicatedThread.start("amas-oidc") {
            do {
                try documents.write(to: file)
            } catch {
                logger.warning("cannot store the identity provider's signing keys", metadata: ["reason": "\(error)"])
            }
        }
    }
}
