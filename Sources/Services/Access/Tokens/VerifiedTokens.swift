import Synchronization

/// Tokens whose signature was checked a moment ago, by their digests: a busy client costs one check. Whether the
/// credential behind a token is still good is for the state to say, each time.
///
/// There are two generations. When the young one has half of the limit, it becomes the old one, and what was old is
/// forgotten.
final class VerifiedTokens: Sendable {
    struct Token: Sendable {
        let keyID: String
        let claims: TokenClaims
    }

    private struct Generations {
        var young: [[UInt8]: Token] = [:]
        var old: [[UInt8]: Token] = [:]
    }

    private let generations = Mutex(Generations())
    private let limit: Int

    init(limit: Int) { self.limit = limit }

    func token(withDigest digest: [UInt8]) -> Token? {
        generations.withLock { $0.young[digest] ?? $0.old[digest] }
    }

    func keep(_ token: Token, withDigest digest: [UInt8]) {
        generations.withLock { generations in
            if generations.young.count >= limit / 2 {
                generations.old = generations.young
                generations.young = [:]
            }
            generations.young[digest] = token
        }
    }
}
