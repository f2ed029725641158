import COpenSSL
import Digests

/// A password as it is kept, as a PHC string: `$scrypt$ln=15,r=8,p=3$salt$digest`.
///
/// Whatever computes here takes long and much memory: `AccessControl.passwords` is the place for it.
struct PasswordHash: Equatable, Sendable {
    private static let saltBytes = 16
    private static let digestBytes = 32
    /// Enough for N = 2^17 and r = 8, whoever wrote the hash.
    private static let memoryBytes: UInt64 = 192 << 20

    let cost: PasswordCost
    private let salt: [UInt8]
    private let digest: [UInt8]

    /// Nil if there is no memory for it.
    init?(of password: String, cost: PasswordCost) {
        let salt = [UInt8].random(count: Self.saltBytes)
        guard let digest = Self.digest(password, salt, cost) else { return nil }
        (self.cost, self.salt, self.digest) = (cost, salt, digest)
    }

    /// Nil for what is no PHC string of scrypt.
    init?(_ text: String) {
        let parts = text.split(separator: "$", omittingEmptySubsequences: false)
        guard parts.count == 5, parts[0].isEmpty, parts[1] == "scrypt", let cost = PasswordCost(parts[2]),
            let salt = Base64.bytes(parts[3].utf8), let digest = Base64.bytes(parts[4].utf8),
            digest.count == Self.digestBytes
        else { return nil }
        (self.cost, self.salt, self.digest) = (cost, salt, digest)
    }

    /// What a password is compared with where there is none: it never matches, and takes as long.
    init(nobodysWith cost: PasswordCost) {
        self.cost = cost
        salt = .random(count: Self.saltBytes)
        digest = .random(count: Self.digestBytes)
    }

    var text: String { "$scrypt$\(cost.text)$\(Base64.text(salt))$\(Base64.text(digest))" }

    /// Nil if there is no memory to tell.
    func matches(_ password: String) -> Bool? {
        Self.digest(password, salt, cost).map { KeyedHash.areEqual($0, digest) }
    }

    /// Nil if there is no memory for it.
    static func digest(_ password: String, _ salt: [UInt8], _ cost: PasswordCost) -> [UInt8]? {
        var output = [UInt8](repeating: 0, count: digestBytes)
        let success = EVP_PBE_scrypt(
            password, password.utf8.count, salt, salt.count, 1 << cost.iterationsLog2, cost.blockSize, cost.parallelism,
            memoryBytes, &output, digestBytes)
        return success == 1 ? output : nil
    }
}
