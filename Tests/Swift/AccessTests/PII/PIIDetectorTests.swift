import Testing

@testable import Access

@Suite("PII detector")
struct PIIDetectorTests {
    /// What is found, each as `kind text`.
    private func found(_ text: String, least: Double = PIIDetector.leastScore) -> [String] {
        let bytes = Array(text.utf8)
        return PIIDetector.findings(in: text).filter { $0.score >= least }
            .map { "\($0.kind.rawValue) \(String(decoding: bytes[$0.range], as: UTF8.self))" }
    }

    @Test(
        "a value is found with all that belongs to it, and nothing else",
        arguments: [
            ("Write to jürgen.müller@firma.de.", ["email jürgen.müller@firma.de"]),
            ("?user=john%40example.com&x=1", ["email john%40example.com"]),
            ("Call +49 (0)30 1234567, please", ["phone +49 (0)30 1234567"]),
            ("mobile: 5551234567", ["phone 5551234567"]),
            ("{\"phone\":null,\"count\":12345678}", []),
            ("3782 822463 10005", ["credit_card 3782 822463 10005"]),
            ("4111.1111.1111.1111.Thank you", ["credit_card 4111.1111.1111.1111"]),
            ("4111111111111111.pdf, 4111111111111111.25", ["credit_card 4111111111111111"]),
            ("MT84 MALT 0110 0001 2345 MTLC AST0 01S", ["iban MT84 MALT 0110 0001 2345 MTLC AST0 01S"]),
            ("078-05-1123, 666-05-1123, 078-00-1123, 912-05-1123", ["us_ssn 078-05-1123"]),
            ("[2001:db8::1]:8080, ::ffff:8.8.8.8", ["ip_address 2001:db8::1", "ip_address ::ffff:8.8.8.8"]),
            ("version 8.8.8.8, 8.8.8.8-rc1, 1.8.8.8.8, Chrome/8.8.8.8", []),
            ("\"dateOfBirth\":\"1985-03-12T00:00:00Z\"", ["date_of_birth 1985-03-12"]),
            ("geboren am 12. März 1985, geändert am 13.05.2020", ["date_of_birth 12. März 1985"]),
            ("a license of 2024, number 1234567", []),
            ("driver's license: F255-921-50-094-0", ["driver_license F255-921-50-094-0"]),
            (
                "aws_secret_access_key=wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY",
                ["api_key wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"]
            ),
            ("the secret came with commit 2fd4e1c67a2d28fced849ee1bb76e7391b93eb12", []),
            ("postgresql://amas:hunter2@db.internal/amas", ["url_password hunter2"]),
            ("postgresql://amas:$PASSWORD@db.internal/amas", []),
            ("std::vector a::b 12:34:56 git@github.com:a/b.git icon@2x.png", []),
        ])
    func values(_ text: String, _ expected: [String]) {
        #expect(found(text) == expected)
    }

    @Test(
        "spaces and hyphens at which no line breaks, as on web pages, hide nothing",
        arguments: [
            ("4111 1111 1111 1111", "credit_card"), ("3782 822463 10005", "credit_card"),
            ("DE89 3704 0044 0532 0130 00", "iban"), ("078-05-1123", "us_ssn"), ("+49 30 123456", "phone"),
            ("555-123-4567", "phone"),
        ])
    func unbrokenLines(_ value: String, _ kind: String) {
        for (space, hyphen) in [("\u{A0}", "\u{2011}"), ("\u{202F}", "\u{2010}")] {
            let written = value.replacing(" ", with: space).replacing("-", with: hyphen)
            #expect(found("It is \(written), he says") == ["\(kind) \(written)"])
        }
    }

    @Test("addresses that belong to no person are marked as harmless, so that logs can be read")
    func harmlessAddresses() {
        for address in ["127.0.0.1", "10.1.2.3", "172.16.0.1", "192.168.1.1", "fe80::1", "::1", "ff:ff:ff:ff:ff:ff"] {
            #expect(found("peer \(address)").isEmpty)
            #expect(found("peer \(address)", least: 0).count == 1)
        }
    }

    @Test(
        "the tokens of integration platforms are found whole",
        arguments: [
            "ghs_12345_eyJ%.eyJ%%%%%%.%", "xoxe-1-%%%", "xoxe.xoxb-1-%%%%%%", "ntn_%", "secret_%",
            "ATATT3xFfGF0%%%=0A1B2C3D", "whsec_%=", "n8n_api_0123456789abcdef0123456789abcdef0123456789abcdef",
        ])
    func platformTokens(_ pattern: String) {
        let token = pattern.replacing("%", with: String(repeating: "aB3xK9q", count: 6) + "Z")
        #expect(found("It was \(token) again") == ["api_key \(token)"])
    }

    @Test("a credential ends before the sentence does")
    func credentials() {
        var samples = PIISamples(seed: 5)
        for kind in [PIIKind.webToken, .apiKey] {
            for _ in 0..<100 {
                let value = samples.value(of: kind)
                #expect(
                    found("It was \(value). Or \"\(value)\".")
                        == Array(repeating: "\(kind.rawValue) \(value)", count: 2))
            }
        }
    }

    @Test("a private key is found whole, in a file and in a string; a header alone hides nothing behind it")
    func privateKeys() {
        let lines = [
            "-----BEGIN RSA PRIVATE" + " KEY-----", String(repeating: "MIIEvQIB", count: 8), "ab==",
            "-----END RSA PRIVATE KEY-----",
        ]
        for lineBreak in ["\n", "\\n", "\r\n", " "] {
            let key = lines.joined(separator: lineBreak)
            #expect(found("key \"\(key)\" end") == ["private_key \(key)"])
        }
        // Cut by somebody before it came here.
        let cut = lines[0] + "\n" + lines[1]
        #expect(found(cut) == ["private_key \(cut)"])
        #expect(found("a line \(lines[0]) begins it") == ["private_key \(lines[0])"])
    }

    @Test("whatever the bytes are, findings are in order and end between characters")
    func hostileText() throws {
        var samples = PIISamples(seed: 7)
        let parts = [
            "@", "%40", ":", "::", "-", "--", ".", "_", "+", "(", ")", " ", "\n", "\\", "/", "//", "ü", "漢", "😀",
            "\u{301}", "\u{0}", "eyJ", "0x",
            "bc1", "DE89", "4111", "-----BEGIN ", "PRIVATE KEY-----", "://a:", "sk-", "phone ", "born ", "March ", "1",
            "12", "555", "2001", "ff", "g",
        ]
        for _ in 0..<20_000 {
            let text = (0..<samples.number(1...24)).map { _ in samples.pick(parts) }.joined()
            let findings = PIIDetector.findings(in: text)
            let borders = findings.flatMap { [$0.start, $0.end] }
            let areWhole = borders.allSatisfy { border in
                text.utf8.index(text.startIndex, offsetBy: border).samePosition(in: text.unicodeScalars) != nil
            }
            try #require(
                borders == borders.sorted() && findings.allSatisfy { $0.start < $0.end }, "\(text.debugDescription)")
            try #require(areWhole, "\(text.debugDescription)")
        }
        for _ in 0..<5_000 {
            let bytes = (0..<samples.number(1...64)).map { _ in UInt8(samples.number(0...255)) }
            bytes.withUnsafeBufferPointer { _ = PIIDetector.findings(in: $0) }
        }
    }

    @Test(
        "text made to be slow takes not much longer than a log",
        arguments: [
            "4", "4111 ", "1.", "a@", "a@a.aa", "ab:", "a:a:", ".eyJaaaaaaaaaaaaaaaa", "-eyJaaaaaaaaaaaaaaaa", "xoxb-",
            "://a:b", "+1 ", "phone 1 ",
            "-----BEGIN PRIVATE KEY-----\n", "-----BEGIN PRIVATE KEY-----\naaaaaaaaaaaaaaaaaaaaaa ",
        ])
    func linearTime(_ part: String) {
        func time(_ part: String) -> Duration {
            let text = String(repeating: part, count: (32 << 10) / part.utf8.count)
            return (0..<3).map { _ in ContinuousClock().measure { _ = PIIDetector.findings(in: text) } }.min() ?? .zero
        }
        // Were each byte looked at again for every one before it, it would be thousands of times.
        #expect(time(part) < time("2026-01-12T10:10:07Z INFO node_id=3 took 12 ms, wrote 1234567 bytes\n") * 100)
    }
}
