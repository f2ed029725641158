import Digests
import TestSupport

@testable import Access

/// A text of which it is known what is in it.
struct LabelledText {
    var text = ""
    var expected: [PIILabel] = []
}

struct PIILabel: Hashable {
    var kind: PIIKind
    var range: Range<Int>
}

/// Makes values for templates. The same seed gives the same texts.
struct PIISamples: RandomNumberGenerator {
    private var generator: SeededGenerator

    init(seed: UInt64) { generator = SeededGenerator(seed: seed) }

    mutating func next() -> UInt64 { generator.next() }

    mutating func fill(_ template: String) -> LabelledText {
        var labelled = LabelledText()
        var rest = template[...]
        while let open = rest.firstIndex(of: "{") {
            labelled.text += rest[..<open]
            rest = rest[open...].dropFirst()
            let name = rest.prefix { $0.isLetter || $0.isNumber || $0 == "_" }
            guard !name.isEmpty, rest[name.endIndex...].first == "}" else {
                // A bracket of JSON.
                labelled.text += "{"
                continue
            }
            let start = labelled.text.utf8.count
            if let kind = PIIKind(rawValue: String(name)) {
                labelled.text += value(of: kind)
                labelled.expected.append(PIILabel(kind: kind, range: start..<labelled.text.utf8.count))
            } else {
                labelled.text += harmlessValue(String(name))
            }
            rest = rest[name.endIndex...].dropFirst()
        }
        labelled.text += rest
        return labelled
    }

    // MARK: Parts

    mutating func pick<Value>(_ values: [Value]) -> Value { values[Int.random(in: values.indices, using: &self)] }
    mutating func number(_ range: ClosedRange<Int>) -> Int { .random(in: range, using: &self) }

    mutating func text(_ count: Int, of alphabet: String) -> String {
        let characters = Array(alphabet)
        return String((0..<count).map { _ in pick(characters) })
    }

    mutating func digits(_ count: Int) -> String { text(count, of: "0123456789") }
    mutating func capitals(_ count: Int) -> String { text(count, of: "ABCDEFGHIJKLMNOPQRSTUVWXYZ") }
    mutating func letters(_ count: Int) -> String { text(count, of: Self.lettersAndDigits) }

    static let lettersAndDigits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

    private mutating func padded(_ range: ClosedRange<Int>, _ length: Int) -> String {
        let text = "\(number(range))"
        return String(repeating: "0", count: length - text.count) + text
    }

    private func grouped(_ text: String, _ groups: [Int], _ sign: String) -> String {
        var rest = text[...]
        var parts: [Substring] = []
        for count in groups where !rest.isEmpty {
            parts.append(rest.prefix(count))
            rest = rest.dropFirst(count)
        }
        return parts.joined(separator: sign)
    }

    // MARK: What must be found

    mutating func value(of kind: PIIKind) -> String {
        switch kind {
        case .email: return email()
        case .phone: return phone()
        case .creditCard: return card()
        case .iban: return iban()
        case .socialSecurityNumber: return "\(number(101...665))-\(padded(1...99, 2))-\(padded(1...9999, 4))"
        case .ipAddress: return address()
        case .macAddress:
            let pairs = (0..<6).map { _ in text(2, of: "0123456789abcdef") }.joined(separator: pick([":", "-"]))
            return pick([pairs, pairs.uppercased()])
        case .cryptoAddress: return pick([true, false]) ? base58Address() : bech32Address()
        case .passport: return pick([digits(8) + "7", capitals(1) + digits(8), "C01X" + digits(5)])
        case .driverLicense: return pick([capitals(1) + digits(7), capitals(2) + digits(6) + "A", digits(8) + "7"])
        case .dateOfBirth: return date(years: 1930...2015)
        case .webToken: return "eyJ\(url(33)).eyJ\(url(number(40...200))).\(url(43))"
        case .apiKey: return apiKey()
        case .privateKey: return privateKey()
        case .urlPassword: return text(number(6...20), of: Self.lettersAndDigits + "!-_.~")
        }
    }

    private mutating func url(_ count: Int) -> String { text(count, of: Self.lettersAndDigits + "-_") }

    private mutating func email() -> String {
        let name = pick([
            "john", "maria.garcia", "j.doe+news", "müller", "anna_b", "info", "x1984", "o'neill", "li-wei",
        ])
        let host = pick(["example", "mail.example", "my-company", "uni-köln", "a1"])
        let domain = pick(["com", "org", "de", "co.uk", "io", "museum"])
        return "\(name)\(pick(["", "", "\(number(1...999))"]))@\(host).\(domain)"
    }

    private mutating func phone() -> String {
        let (area, exchange, line) = (number(201...989), number(200...999), digits(4))
        let long = number(1_000_000...9_999_999)
        return pick([
            "+1 \(area) \(exchange) \(line)", "+1-\(area)-\(exchange)-\(line)", "(\(area)) \(exchange)-\(line)",
            "\(area)-\(exchange)-\(line)", "\(area).\(exchange).\(line)", "+1\(area)\(exchange)\(line)",
            "+49 30 \(long)",
            "+44 20 7946 \(line)", "+33 1 \(number(10...99)) \(number(10...99)) 42 18", "+49 (0)170 \(long)",
            "+86 138 \(line) \(digits(4))",
        ])
    }

    private mutating func address() -> String {
        let first = pick([3, 8, 23, 45, 62, 81, 93, 134, 151, 185, 203, 217])
        let four = "\(first).\(number(0...255)).\(number(0...255)).\(number(1...254))"
        func group() -> String { String(number(0x1000...0xFFFF), radix: 16) }
        return pick([
            four, four, "2001:db8::\(group()):\(group())", "2a02:\(group()):\(group()):\(group())::1",
            "2003:\(group()):\(group()):\(group()):\(group()):\(group()):\(group()):\(group())",
        ])
    }

    mutating func date(years: ClosedRange<Int>) -> String {
        let (year, month, day) = (number(years), padded(1...12, 2), padded(1...28, 2))
        let name = pick(["January", "March", "May", "August", "Oct", "Dec"])
        return pick([
            "\(year)-\(month)-\(day)", "\(day).\(month).\(year)", "\(month)/\(day)/\(year)", "\(day) \(name) \(year)",
            "\(name) \(number(1...28)), \(year)",
        ])
    }

    private mutating func apiKey() -> String {
        pick([
            "AKIA" + text(16, of: "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567"), "ghp_" + letters(36),
            "github_pat_" + letters(22) + "_" + letters(59),
            "xoxb-" + digits(12) + "-" + digits(12) + "-" + letters(24), "AIza" + url(35), "sk_live_" + letters(24),
            "sk-ant-api03-" + url(93) + "AA", "sk-proj-" + url(120), "sk-" + letters(48),
            "amas_" + letters(16) + "_" + letters(49), "SG." + url(22) + "." + url(43),
        ])
    }

    private mutating func privateKey() -> String {
        let title = pick(["", "RSA ", "EC "]) + "PRIVATE KEY-----"
        let lines = (0..<number(2...25)).map { _ in text(64, of: Self.lettersAndDigits + "+/") }
        return (["-----BEGIN " + title] + lines + [letters(10) + "==", "-----END " + title]).joined(separator: "\n")
    }

    private mutating func card() -> String {
        let (prefix, groups) = pick([
            ("4", [4, 4, 4, 4]), ("51", [4, 4, 4, 4]), ("55", [4, 4, 4, 4]), ("2223", [4, 4, 4, 4]), ("34", [4, 6, 5]),
            ("37", [4, 6, 5]),
            ("6011", [4, 4, 4, 4]), ("65", [4, 4, 4, 4]), ("3530", [4, 4, 4, 4]), ("36", [4, 6, 4]),
        ])
        let body = prefix + digits(groups.reduce(0, +) - prefix.count - 1)
        let number = body + "\(Checksum.luhn(body))"
        return pick([number, grouped(number, groups, " "), grouped(number, groups, "-")])
    }

    private mutating func iban() -> String {
        let (country, bank, length) = pick([
            ("DE", 0, 22), ("FR", 0, 27), ("GB", 4, 22), ("ES", 0, 24), ("NL", 4, 18), ("IT", 1, 27), ("PL", 0, 28),
            ("NO", 0, 15), ("MT", 4, 31),
            ("CH", 0, 21), ("AT", 0, 20),
        ])
        let body = capitals(bank) + digits(length - bank - 4)
        let whole = country + Checksum.iban(country, body) + body
        return pick([whole, grouped(whole, Array(repeating: 4, count: 8), " ")])
    }

    private mutating func base58Address() -> String {
        let payload = [pick([0x00, 0x05, 0x30]) as UInt8] + (0..<20).map { _ in UInt8(number(0...255)) }
        return Checksum.base58(payload + Digest.sha256(Digest.sha256(payload)).prefix(4))
    }

    private mutating func bech32Address() -> String {
        let (version, count) = pick([(0, 32), (0, 52), (1, 52)])
        return Checksum.bech32("bc", [version] + (0..<count).map { _ in number(0...31) }, isModern: version > 0)
    }

    // MARK: What must not be found

    mutating func harmlessValue(_ name: String) -> String {
        switch name {
        case "order":
            return pick([
                "A-\(number(10_000...99_999))", "\(number(100...999))-\(digits(7))-\(digits(7))", "PO\(digits(10))",
                "1Z\(capitals(3))\(digits(13))",
                "#\(digits(6))",
            ])
        case "reference": return digits(number(12...19))
        case "date": return date(years: 2000...2026)
        case "timestamp":
            return
                "2026-\(padded(1...12, 2))-\(padded(1...28, 2))\(pick(["T", " "]))\(padded(0...23, 2)):\(padded(0...59, 2)):\(padded(0...59, 2)).\(digits(pick([3, 6])))Z"
        case "epoch": return "1\(digits(pick([9, 12, 15, 18])))"
        case "number": return "\(number(0...pick([99, 99_999, 99_999_999, 9_999_999_999])))"
        case "small": return "\(number(1...59))"
        case "decimal": return "\(number(0...99_999)).\(digits(pick([2, 6, 15])))"
        case "uuid":
            let parts = [8, 4, 4, 4, 12].map { text($0, of: "0123456789abcdef") }
            return parts.joined(separator: "-")
        case "hash": return text(pick([7, 32, 40, 64]), of: "0123456789abcdef")
        case "version":
            return
                "\(pick(["", "v"]))\(number(0...30)).\(number(0...99)).\(number(0...99))\(pick(["", "-rc1", "-beta.2"]))"
        case "address_like_version":
            let version = "\(number(1...20)).\(number(0...99)).\(number(0...250)).\(number(0...250))"
            return pick([
                "v\(version)", "\(version)-rc1", "Chrome/\(version)", "\(version).\(number(1...9))",
                "version \(version)",
            ])
        case "article": return "\(capitals(2))-\(digits(4))-\(digits(4))"
        case "wrong_card": return spoiled(card())
        case "wrong_iban": return spoiled(iban())
        case "wrong_crypto": return pick([spoiled(base58Address()), spoiled(bech32Address())])
        default: preconditionFailure("a template names \(name), which is nothing")
        }
    }

    /// With another last digit or letter.
    private mutating func spoiled(_ text: String) -> String {
        let last = text.last ?? "0"
        let others = last.isNumber && !text.hasPrefix("bc1") ? "123456789" : "qpzry9x8gf2tvdw0s3jn54khce6mua7l"
        return text.dropLast() + String(pick(others.filter { $0 != last }))
    }
}
