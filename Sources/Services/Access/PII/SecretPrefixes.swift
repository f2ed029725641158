import SecretFormats

/// Tells at one rare byte of a prefix, such as the `_` of `ghp_`, whether the bytes before it can belong to a
/// credential.
struct SecretPrefixes: Sendable {
    struct Prefix: Sendable {
        enum Form: Sendable {
            case key(SecretFormat)
            case webToken, privateKey
        }

        var bytes: [UInt8]
        /// The place of its rare byte.
        var trigger: Int
        var form: Form
    }

    static let shared = SecretPrefixes()

    let all: [Prefix]
    /// For the rare byte and for the two before it, 256 entries each: the prefixes that have this byte there, as bits
    /// of their places in `all`. Those that all three have are worth a look.
    let masks: [UInt64]

    /// The rarest first.
    private static let rareBytes = Array("_zJKG-S3".utf8)

    private init() {
        let known = SecretFormat.all.map { ($0.prefix, Prefix.Form.key($0)) }
        let all = (known + [(Array("eyJ".utf8), .webToken), (Array("-----BEGIN ".utf8), .privateKey)]).map {
            bytes, form in
            guard let trigger = Self.rareBytes.lazy.compactMap({ bytes.firstIndex(of: $0) }).first else {
                preconditionFailure("every prefix has a rare byte")
            }
            return Prefix(bytes: bytes, trigger: trigger, form: form)
        }
        precondition(all.count <= 64, "each prefix has a bit")
        self.all = all
        masks = (0..<3 * 256).map { entry in
            all.enumerated().reduce(0) { mask, element in
                let place = element.element.trigger - entry / 256
                let fits = place < 0 || element.element.bytes[place] == UInt8(entry % 256)
                return fits ? mask | 1 << element.offset : mask
            }
        }
    }

    func isTrigger(_ byte: UInt8) -> Bool { masks[Int(byte)] != 0 }
}
