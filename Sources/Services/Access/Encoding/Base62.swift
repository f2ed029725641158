/// Letters and digits: what every shell, URL and form leaves as it is, and a double click selects.
enum Base62 {
    private static let alphabet = Array("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz".utf8)

    /// From the system's generator, which nobody can predict: 43 characters have 256 bits.
    static func random(length: Int) -> String {
        String(decoding: (0..<length).map { _ in alphabet[Int.random(in: 0..<alphabet.count)] }, as: UTF8.self)
    }

    /// With zeros in front. Six digits hold every number.
    static func text(of number: UInt32, length: Int = 6) -> String {
        var rest = Int(number)
        var digits: [UInt8] = []
        for _ in 0..<length {
            digits.append(alphabet[rest % alphabet.count])
            rest /= alphabet.count
        }
        return String(decoding: digits.reversed(), as: UTF8.self)
    }
}
