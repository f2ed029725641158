import FoundationEssentials

/// A text as nodes read it, write it or send it to a provider.
struct BenchedText {
    var name: String
    var bytes: [UInt8] = []

    private static let leastBytes = 1 << 20

    /// Each kind of text twice: as it is, in which next to nothing is found, and with personal data and credentials in
    /// every other line.
    /// - Parameters:
    ///   - prose: a file that people have written.
    ///   - code: a file of source code.
    static func all(prose: String, code: String) throws -> [BenchedText] {
        let kinds = [
            ("logs", made(of: logTemplates)), ("json", made(of: jsonTemplates)), ("prose", try lines(of: prose)),
            ("code", try lines(of: code)),
        ]
        return kinds.flatMap { name, lines in
            [BenchedText(name, lines), BenchedText("\(name)_with_findings", lines, and: personalLines)]
        }
    }

    private init(_ name: String, _ lines: [String], and others: [String] = []) {
        self.name = name
        var number = 0
        while bytes.count < Self.leastBytes {
            bytes += "\(lines[number % lines.count])\n".utf8
            if !others.isEmpty { bytes += "\(others[number % others.count])\n".utf8 }
            number += 1
        }
    }

    private static func lines(of file: String) throws -> [String] {
        let lines = try String(contentsOfFile: file, encoding: .utf8).split(separator: "\n").map(String.init)
        guard !lines.isEmpty else { throw BenchmarkFailure(description: "\(file) is empty") }
        return lines
    }

    // MARK: Templates

    private static let linesPerTemplate = 1_000

    private static func made(of templates: [String]) -> [String] {
        (0..<linesPerTemplate).flatMap { _ in templates.map(filled) }
    }

    /// `#` stands for any digit, `~` for any of a hexadecimal number.
    private static func filled(_ template: String) -> String {
        String(
            template.map { sign in
                switch sign {
                case "#": "0123456789".randomElement() ?? sign
                case "~": "0123456789abcdef".randomElement() ?? sign
                default: sign
                }
            })
    }

    private static let logTemplates = [
        "2026-01-1#T1#:2#:3#.###Z INFO    raft node-2: leader elected term=## votes=3 index=#######",
        "2026-01-1#T1#:2#:3#.###Z WARNING scheduler node-1: task task_~~~~~~~~~~~~~~~~ waits, attempt 2 of 5",
        #"10.0.0.# - - [1#/Jan/2026:10:2#:3# +0000] "GET /api/v1/tasks/task_~~~~~~~~~~~~~~~~ HTTP/1.1" 200 ####"#,
        #"{"timestamp":"2026-01-1#T1#:2#:3#.###Z","level":"info","logger":"api","message":"request","#
            + #""request_id":"~~~~~~~~-~~~~-4~~~-8~~~-~~~~~~~~~~~~","metadata":{"status":200,"duration_ms":##}}"#,
    ]

    private static let jsonTemplates = [
        #"{"task_id":"task_~~~~~~~~~~~~~~~~","title":"Look at the log","status":"completed","priority":#,"#
            + #""created_at":"2026-01-1#T1#:2#:3#.###Z","revision":#######,"quality_score":0.####}"#,
        #"{"severity":"high","rule":"dangerous.python.eval","location":{"path":"app/main.py","line":##}}"#,
    ]

    private static let personalLines = [
        "Write to ann.miller@example.com, or call +1 202-555-0143.",
        #"{"card":"4111 1111 1111 1111","iban":"DE89370400440532013000","mac":"3c:22:fb:12:34:56"}"#,
        "203.0.113.7 has connected to postgresql://amas@db.internal:5432/amas",
        "GITHUB_TOKEN=ghp_" + String(repeating: "a1B2", count: 9),
        "Born on 12 March 1985, SSN 536-22-1234, passport number C01X00T47.",
    ]
}
