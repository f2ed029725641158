import Testing

@testable import Access

@Suite("Texts in pieces")
struct PIIStreamTests {
    private let redactor = Redactor.strict

    /// A text cut into pieces of these lengths, the last of which may be longer.
    private func redact(_ bytes: [UInt8], pieces: [Int]) -> String {
        var (stream, result, rest) = (PIIStream(), [UInt8](), bytes[...])
        for length in pieces {
            result += redactor.redact(stream.append(rest.prefix(length)))
            rest = rest.dropFirst(length)
        }
        result += redactor.redact(stream.append(rest))
        return String(decoding: result + redactor.redact(stream.finish()), as: UTF8.self)
    }

    @Test("a text becomes what the whole becomes, wherever it is cut")
    func anyCut() {
        var samples = PIISamples(seed: 3)
        for template in PIITemplates.tuning + PIITemplates.heldOut {
            let text = samples.fill(template).text
            let (bytes, whole) = (Array(text.utf8), redactor.redact(text))
            let wrong = (0...bytes.count).first { redact(bytes, pieces: [$0]) != whole }
            #expect(wrong == nil, "\(text)")
        }
    }

    @Test("so does a text that is made to have findings that overlap, and almost-findings, in any number of pieces")
    func hostileText() throws {
        let parts = [
            "@", "%40", ":", "::", "-", "--", ".", "_", "+", "(", " ", "\n", "\\", "/", "//", "ü", "eyJ", "0x", "bc1",
            "DE89", "4111", "-----BEGIN ", "PRIVATE KEY-----", "://a:", "sk-", "phone ", "born ", "March ", "1", "12",
            "555", "2001", "ff", "555-123-4567", "8.8.8.8", "@example.com", "ssn ", "12th ", "1985",
            String(repeating: "a1", count: 60),
        ]
        var samples = PIISamples(seed: 8)
        for _ in 0..<3_000 {
            let text = (0..<samples.number(1...24)).map { _ in samples.pick(parts) }.joined()
            let bytes = Array(text.utf8)
            let pieces = (0..<samples.number(1...4)).map { _ in samples.number(0...bytes.count) }
            try #require(redact(bytes, pieces: pieces) == redactor.redact(text), "\(text.debugDescription) \(pieces)")
        }
    }

    @Test("so does a text of many times what is remembered, in many small pieces")
    func longText() {
        var samples = PIISamples(seed: 4)
        for separator in ["\n", " ", ","] {
            let text = (0..<200).map { _ in samples.fill(samples.pick(PIITemplates.heldOut)).text }.joined(
                separator: separator)
            let bytes = Array(text.utf8)
            let pieces = (0..<bytes.count / 40).map { _ in samples.number(1...70) }
            #expect(redact(bytes, pieces: pieces) == redactor.redact(text))
        }
    }

    @Test("little is held back: nothing of a line that is over, and never more than a finding can have")
    func heldBack() {
        func held(_ text: String) -> Int {
            var stream = PIIStream()
            return text.utf8.count - stream.append(Array(text.utf8)[...]).bytes.count
        }
        #expect(held("2026-01-12T10:10:07Z INFO 8.8.8.8 took 12 ms\n") == 0)
        #expect(held("Words without a secret come at ") == 0)
        #expect(held("write to john@exam") == "john@exam".utf8.count)
        // Not even text without an end is held back for long.
        #expect(held(String(repeating: "a", count: 100_000)) <= PIIScanner.longestReachBytes)
        #expect(
            held("eyJ" + String(repeating: "a", count: 100_000))
                <= PIIDetector.longestFindingBytes + PIIScanner.longestReachBytes)
    }
}
