import Digests

/// The SHA-256 of a kind and a caller's key. Redis never sees the key itself.
struct CacheKey: Sendable, Hashable {
    let kind: TieredCache.Kind
    let digest: [UInt8]

    init(_ kind: TieredCache.Kind, _ key: String) {
        self.kind = kind
        digest = Digest.sha256(Array("\(kind.rawValue):\(key)".utf8))
    }

    /// The name in Redis. `v1` is the version of ``SealedValue``'s format.
    var redisName: String {
        var name = Array("amas:v1:\(kind.rawValue):".utf8)
        for byte in digest {
            name.append(Self.hexDigits[Int(byte >> 4)])
            name.append(Self.hexDigits[Int(byte & 15)])
        }
        return String(decoding: name, as: UTF8.self)
    }

    private static let hexDigits: [UInt8] = Array("0123456789abcdef".utf8)
}
