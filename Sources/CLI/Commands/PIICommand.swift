import Access
import ArgumentParser
import Glibc
import Node

struct PIICommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pii", abstract: "Look for personal data and credentials in texts, and take them out.",
        discussion: """
            What is found is what nodes keep out of logs and prompts: email addresses, telephone numbers, cards, \
            bank accounts, credentials and others. Addresses of private networks are nobody's, and are left alone.
            """, subcommands: [Scan.self, Redact.self])

    struct Scan: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print each finding with its file and line, masked; exit code 1 if there is any.")
        @Argument(help: "Files of any size; - is the standard input.") var files: [String] = ["-"]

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
            abstract: "Print a text with a word such as <EMAIL> in the place of each finding.",
            discussion: """
                Lines are printed as they come: kubectl logs -f POD | amas pii redact
                """)
        @Argument(help: "A file of any size; - is the standard input.") var file = "-"

        func run() throws {
            try PIIStream.read(file) { part in
                guard Terminal.write(Redactor.strict.redact(part), to: STDOUT_FILENO) else {
                    throw CommandFailure(code: .failed, message: "the output takes no more")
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
