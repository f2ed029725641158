import AnalysisKit
import JSON

/// What a run read, what it skipped, and which checks it did not run.
public struct ResultCoverage: Sendable, Hashable, Decodable {
    public var filesRead: Int
    public var bytesRead: Int
    public var skipped: [SkippedGroup]
    public var checksNotRun: [String] = []
    /// Whether the target may have findings that this result lacks.
    public var partial: Bool = false

    /// The entries that were skipped for one reason.
    public struct SkippedGroup: Sendable, Hashable, Decodable {
        public var reason: SkipReason
        public var count: Int = 0
        /// The first few paths.
        public var examples: [String] = []

        mutating func add(_ path: String) {
            count += 1
            if examples.count < 3 { examples.append(path) }
        }

        var words: String { Grouped.many(count, reason.nouns.one, reason.nouns.many) }
    }

    enum CodingKeys: String, CodingKey {
        case skipped, partial
        case filesRead = "files_read"
        case bytesRead = "bytes_read"
        case checksNotRun = "checks_not_run"
    }

    private static let listedChecks: Int = 20
    private static let textBytes: Int = 240

    /// What one tool read.
    public init(filesRead: Int = 0, bytesRead: Int = 0, skipped: Skipped = Skipped()) {
        self.filesRead = filesRead
        self.bytesRead = bytesRead
        self.skipped = skipped.all
        checksNotRun = skipped.uncheckedParts
    }

    /// Combines the coverage of a run. Its tools read the same target, so the largest count is used.
    init(evidence: [Evidence], runs: [ToolRun], notFetched: [String] = []) {
        let inputs: [ResultCoverage] = evidence.compactMap(\.input)
        filesRead = inputs.map(\.filesRead).max() ?? 0
        bytesRead = inputs.map(\.bytesRead).max() ?? 0
        skipped = SkipReason.allCases.compactMap { reason in
            inputs.flatMap(\.skipped).filter { $0.reason == reason }.max { $0.count < $1.count }
        }
        let lacksFiles: Bool = skipped.contains(where: \.reason.makesPartial)
        var checks: [String] = notFetched + inputs.flatMap(\.checksNotRun) + evidence.flatMap(\.uncheckedParts)
        checks += ToolFailure.among(runs).map { "\($0.names) (failed: \($0.reason))" }
        if !lacksFiles {
            checks += evidence.filter { $0.coverage.examined < $0.coverage.seen && $0.uncheckedParts.isEmpty }
                .map(Self.shortfall)
        }
        var seen: Set<String> = []
        checks = checks.map(\.withoutFullStop).filter { seen.insert($0).inserted }
        checksNotRun = Array(checks.prefix(Self.listedChecks))
        if checks.count > Self.listedChecks { checksNotRun.append("\(checks.count - Self.listedChecks) more") }
        partial = lacksFiles || !checks.isEmpty
    }

    /// Describes the gap of a tool that explains it in its notes instead of `uncheckedParts`.
    private static func shortfall(of evidence: Evidence) -> String {
        let percent = max(1, Int((100 * (1 - evidence.coverage.share)).rounded()))
        let notes = evidence.notes.filter { !$0.hasPrefix(Skipped.notePrefix) }.prefix(2).map(\.withoutFullStop)
        let reason = notes.isEmpty ? "" : " (\(notes.joined(separator: "; ")))"
        return "\(percent) % of the input of \(evidence.tool.rawValue)\(reason)"
    }

    /// The sentence that a partial result adds to its summary.
    var warning: String? {
        guard partial else { return nil }
        let files: [String] = skipped.filter(\.reason.makesPartial).map { group in
            guard let example = group.examples.first else { return group.words }
            return "\(group.words) (\(example.printable)\(group.count > 1 ? ", …" : ""))"
        }
        let parts: [String] = (files + checksNotRun).map { $0.shortened(toBytes: 120) }
        let more: String = parts.count > 2 ? "; and \(parts.count - 2) more" : ""
        return "Partial result. Not checked: \(parts.prefix(2).joined(separator: "; "))\(more)."
    }

    func mappingTexts(_ transform: (String) -> String) -> ResultCoverage {
        var coverage: ResultCoverage = self
        coverage.checksNotRun = checksNotRun.map(transform)
        for index in skipped.indices { coverage.skipped[index].examples = skipped[index].examples.map(transform) }
        return coverage
    }

    var shortened: ResultCoverage { mappingTexts { $0.printable.shortened(toBytes: Self.textBytes) } }

    func write(_ json: inout JSONWriter) {
        json.field("bytes_read", bytesRead)
        json.field("checks_not_run", strings: checksNotRun)
        json.field("files_read", filesRead)
        json.field("partial", partial)
        json.name("skipped")
        json.array(of: skipped) { json, group in
            json.object { json in
                json.field("count", group.count)
                json.field("examples", strings: group.examples)
                json.field("reason", group.reason.rawValue)
            }
        }
    }

    static let schema: JSONValue = [
        "type": "object",
        "description": "What was read, what was skipped and why, and which checks did not run.",
        "required": ["files_read", "bytes_read", "skipped", "checks_not_run", "partial"],
        "properties": [
            "files_read": ["type": "integer", "minimum": 0],
            "bytes_read": ["type": "integer", "minimum": 0],
            "skipped": ["type": "array", "items": groupSchema],
            "checks_not_run": ["type": "array", "items": ["type": "string"]],
            "partial": ["type": "boolean"],
        ],
    ]

    private static let groupSchema: JSONValue = [
        "type": "object",
        "required": ["reason", "count", "examples"],
        "properties": [
            "reason": ["type": "string", "enum": .array(SkipReason.allCases.map { .string($0.rawValue) })],
            "count": ["type": "integer", "minimum": 1],
            "examples": ["type": "array", "items": ["type": "string"]],
        ],
    ]
}
