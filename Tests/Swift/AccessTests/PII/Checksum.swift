/// Check digits as the standards write them down, for values that are made up.
enum Checksum {
    static func luhn(_ body: String) -> Int {
        let sum = body.reversed().enumerated().reduce(0) { sum, element in
            let digit = (element.element.wholeNumberValue ?? 0) * (element.offset.isMultiple(of: 2) ? 2 : 1)
            return sum + digit / 10 + digit % 10
        }
        return (10 - sum % 10) % 10
    }

    static func iban(_ country: String, _ body: String) -> String {
        let digits = (body + country + "00").map { String(Int(String($0), radix: 36) ?? 0) }.joined()
        let check = 98 - digits.reduce(0) { ($0 * 10 + ($1.wholeNumberValue ?? 0)) % 97 }
        return check < 10 ? "0\(check)" : "\(check)"
    }

    static func base58(_ bytes: [UInt8]) -> String {
        let alphabet = Array("123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz")
        var (number, text) = (bytes, "")
        while number.contains(where: { $0 != 0 }) {
            var remainder = 0
            for index in number.indices {
                remainder = remainder << 8 | Int(number[index])
                number[index] = UInt8(remainder / 58)
                remainder %= 58
            }
            text = String(alphabet[remainder]) + text
        }
        return String(repeating: "1", count: bytes.prefix { $0 == 0 }.count) + text
    }

    /// - Parameter isModern: bech32m (BIP 350).
    static func bech32(_ prefix: String, _ values: [Int], isModern: Bool) -> String {
        let alphabet = Array("qpzry9x8gf2tvdw0s3jn54khce6mua7l")
        let letters = prefix.utf8.map { Int($0) }
        let whole = letters.map { $0 >> 5 } + [0] + letters.map { $0 & 31 } + values + [0, 0, 0, 0, 0, 0]
        let terms = [0x3B6A_57B2, 0x2650_8E6D, 0x1EA1_19FA, 0x3D42_33DD, 0x2A14_62B3]
        let rest = whole.reduce(1) { sum, value in
            let shifted = (sum & 0x1FF_FFFF) << 5 ^ value
            return terms.indices.reduce(shifted) { (sum >> 25) >> $1 & 1 == 1 ? $0 ^ terms[$1] : $0 }
        }
        let checksum = rest ^ (isModern ? 0x2BC8_30A3 : 1)
        let check = (0..<6).map { checksum >> (5 * (5 - $0)) & 31 }
        return "\(prefix)1" + String((values + check).map { alphabet[$0] })
    }
}
