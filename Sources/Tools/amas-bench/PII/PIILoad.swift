import Access
import ArgumentParser

/// Looks for personal data and credentials on one core, in texts of every kind that passes a node.
struct PIILoad: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pii", abstract: "Measures detection and redaction of personal data.")
    @Option(help: "A file of prose.") var prose: String
    @Option(help: "A file of source code.") var code: String
    @Option(help: "Seconds per measurement.") var seconds: Int = 1
    @Option(help: "Repetitions of each measurement; medians are printed.") var rounds: Int = 3

    /// As `amas pii redact` reads them.
    private static let pieceBytes = 64 << 10

    func run() throws {
        let stolen = StolenTime()
        for text in try BenchedText.all(prose: prose, code: code) {
            let count = Self.countFindings(in: text.bytes)
            let detection = measure(text) { Self.countFindings(in: text.bytes) == count }
            try Figure("pii_detection_\(text.name)_1", detection, "MB/s").print()
            let redaction = measure(text) { Self.redact(text.bytes) > 0 }
            try Figure("pii_redaction_\(text.name)_1", redaction, "MB/s").print()
            Report.say("\(text.name): \(count) findings in \(text.bytes.count >> 10) KiB")
        }
        Report.say(
            """
            one core, by CPU time; redaction works on chunks of \(Self.pieceBytes >> 10) KiB; \
            CPU steal \(Int(stolen.percent)) %
            """)
    }

    /// Millions of bytes in a second of processor time.
    /// - Parameter pass: goes over the whole text once, and says whether it has done what it should.
    private func measure(_ text: BenchedText, _ pass: () -> Bool) -> Double {
        (0..<rounds).map { _ in
            let start = Report.processorSeconds
            var (bytes, used) = (0, 0.0)
            while used < Double(seconds) {
                let isRight = pass()
                precondition(isRight, "the same text gives the same findings")
                bytes += text.bytes.count
                used = Report.processorSeconds - start
            }
            return Double(bytes) / used / 1e6
        }.median { $0 }
    }

    private static func countFindings(in bytes: [UInt8]) -> Int {
        bytes.withUnsafeBufferPointer(PIIDetector.findings(in:)).count { $0.score >= PIIDetector.leastScore }
    }

    /// - Returns: the length of what is left.
    private static func redact(_ bytes: [UInt8]) -> Int {
        var (stream, rest, length) = (PIIStream(), bytes[...], 0)
        while !rest.isEmpty {
            length += Redactor.strict.redact(stream.append(rest.prefix(pieceBytes))).count
            rest = rest.dropFirst(pieceBytes)
        }
        return length + Redactor.strict.redact(stream.finish()).count
    }
}
