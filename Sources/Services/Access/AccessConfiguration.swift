/// Lifetimes and limits of everybody who is let in.
///
/// | Limit | Default | Beyond it |
/// |---|---|---|
/// | `passwordThreads` | 2, with 32 MiB each | logins wait |
/// | `waitingPasswords` | 32 | 429 |
/// | `failuresPerAccount`, `failuresPerAddress` in `failureSeconds` | 10, 50 in 15 min | 429 to the address |
/// | `countedSources` | 10,000 | the count that ends first is forgotten |
/// | `keysPerUser` | 100 | the new one is refused |
/// | `keptTokens` | 4,096 | a signature is checked again |
/// | `isolatedSeconds` | 300 | 503 to everybody but the operator |
public struct AccessConfiguration: Sendable {
    // MARK: Tokens

    /// What tokens name as their maker, and as whom they are for.
    public var issuer = "amas"
    public var audience = "amas"
    /// At most `longestTokenSeconds`.
    public var accessTokenSeconds: UInt64 = 15 * 60
    /// How far the clocks of two nodes may be apart.
    public var clockLeewaySeconds: UInt64 = 30
    public var ticketSeconds: UInt64 = 30
    /// How long somebody may take to log in at the identity provider.
    public var providerLoginSeconds: UInt64 = 10 * 60
    /// How long others know a node's key. After half of that the node signs with another one.
    public var signingKeySeconds: UInt64 = 48 * 60 * 60
    /// Tokens whose signature need not be checked again.
    public var keptTokens = 4_096
    /// Nobody has made a token that lasts longer.
    static let longestTokenSeconds: UInt64 = 60 * 60

    /// A node that has heard no leader for so long lets nobody in: what was revoked meanwhile it cannot know. Open
    /// WebSockets stay: without a leader there are no events that they could bring.
    public var isolatedSeconds: UInt64 = 300

    // MARK: Logins

    /// A login ends that was not refreshed for so long.
    public var idleLoginSeconds: UInt64 = 7 * 24 * 60 * 60
    /// The longest that a login lasts.
    public var loginSeconds: UInt64 = 30 * 24 * 60 * 60
    /// Who makes keys, or gives roles or passwords, must have logged in within this time.
    public var freshLoginSeconds: UInt64 = 15 * 60
    /// For so long the refresh token before gives the same answer again, to a client that has lost it.
    public var repeatedRefreshSeconds: UInt64 = 10

    // MARK: Passwords

    public var passwordCost = PasswordCost()
    /// Passwords that are checked at once.
    public var passwordThreads = 2
    public var waitingPasswords = 32
    /// From one address at one node. It alone is then kept from the account.
    public var failuresPerAccount = 10
    /// When as many failures have come as would lock so many addresses out, the account opens only to addresses from
    /// which its user is logged in.
    static let addressesPerAccount = 20
    public var failuresPerAddress = 50
    public var failureSeconds: UInt64 = 15 * 60
    /// Addresses, accounts and pairs of them whose failures are counted.
    public var countedSources = 10_000
    public static let passwordCharacters = 12...256

    // MARK: Keys

    public var keysPerUser = 100
    /// A key's last use is noted at most once in so long.
    public var keyUseSeconds: UInt64 = 60 * 60
    /// Ten years.
    static let longestKeySeconds: UInt64 = 10 * 365 * 24 * 60 * 60

    public init() {}
}
