import Access
import ArgumentParser
import Glibc
import Node

struct PIICommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pii", abstract: "Find and redact personal data and credentials in text.",
        discussion: """
            Uses the detectors that nodes apply to logs and prompts: email addresses, phone numbers, payment cards, \
            bank accounts, credentials and more. Private network addresses are not treated as personal data.
            """, subcommands: [Scan.self, Redact.self])

    struct Scan: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print each finding, masked, with its file and line. Exit code 1 if there are any.")
        @Argument(help: "Files of any size; - for standard input.") var files: [String] = ["-"]

        func run() throws {
            var count = 0
            for file in files {
                var line = 1
                try PIIStream.read(file) { part in
                    let findings = Self.report(part, named: file, line: &line)
                    if !findings.isEmpty { Terminal.output(findings.joined(separator: "\n")) }
                    count += findings.count
                }
            }
            guard count == 0 else {
                throw CommandFailure(code: .failed, message: count == 1 ? "1 finding" : "\(count) findings")
            }
        }

        /// A line for each finding, such as `notes.txt:12: credit_card ****1111`.
        /// - Parameter line: the number of the line in which the part begins; afterwards that of the next part.
        private static func report(_ part: PIIStream.Part, named name: String, line: inout Int) -> [String] {
            var (lines, place) = ([String](), 0)
            for finding in part.findings where finding.score >= PIIDetector.leastScore {
                line += lineBreaks(part.bytes[place..<finding.start])
                place = finding.start
                let text = Redactor.masked(finding.kind, part.bytes[finding.range])
                lines.append("\(name):\(line): \(finding.kind.rawValue) \(text)")
            }
            line += lineBreaks(part.bytes[place...])
            return lines
        }

        private static func lineBreaks(_ bytes: ArraySlice<UInt8>) -> Int { bytes.count { $0 == UInt8(ascii: "\n") } }
    }

    struct Redact: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print text with each finding replaced by a placeholder such as <EMAIL>.",
            discussion: "Output is streamed line by line: kubectl logs -f POD | amas pii redact")
        @Argument(help: "File of any size; - for standard input.") var file = "-"

        func run() throws {
            try PIIStream.read(file) { part in
                guard Terminal.write(Redactor.strict.redact(part), to: STDOUT_FILENO) else {
                    throw CommandFailure(code: .failed, message: "cannot write to standard output")
                }
            }
        }
    }
}

extension PIIStream {
    /// A file to its end, part by part: it may be larger than the memory.
    fileprivate static func read(_ path: String, _ body: (Part) throws -> Void) throws {
        let input = InputParts(path)
        var stream = PIIStream()
        while let bytes = try input.next() { try body(stream.append(bytes)) }
        try body(stream.finish())
    }
}
