public import AnalysisKit

/// What one tool found out: numbers, tables and findings, from which a reasoner or the synthesiser composes a report.
public struct Evidence: Sendable, Hashable {
    public var tool: ToolName
    /// One sentence without a full stop that says the most important thing, such as `no secrets in 212 files`.
    public var headline: String
    public var metrics: [Metric]
    public var tables: [EvidenceTable]
    /// At most `Limits.findingsPerTool`, ranked.
    public var findings: [Finding]
    /// Findings beyond that limit, by severity.
    public var omitted: [Severity: Int]
    /// What the reader must know to judge the rest: what was skipped, cut, or not looked at.
    public var notes: [String]
    /// What the tool has made.
    public var artifacts: [Artifact]
    /// Texts that the tool has fetched, by URL, for the model's file tools. They are not part of the result.
    public var documents: [Artifact] = []
    public var coverage: Coverage
    /// Checks that did not run, each as a phrase that can follow "Not checked:". They make the result partial.
    public var uncheckedParts: [String] = []
    /// The files that the tool read and skipped. Set for it where it uses the run's `SourceTree` or reads one file.
    public var input: ResultCoverage?
    /// The ids of the findings that `.amasignore` or an `amas:ignore` comment removed.
    var suppressedIDs: [String] = []

    public init(tool: ToolName, headline: String, coverage: Coverage) {
        self.tool = tool
        self.headline = headline
        self.coverage = coverage
        metrics = []
        tables = []
        findings = []
        omitted = [:]
        notes = []
        artifacts = []
    }

    /// The empty result of a tool that does not apply to the target.
    public static func nothingToDo(_ tool: ToolName) -> Evidence {
        Evidence(tool: tool, headline: "", coverage: Coverage(examined: 0, seen: 0))
    }

    /// Ranks and names the findings and keeps the worst `limit` of them.
    public mutating func setFindings(_ all: [Finding], limit: Int) {
        let ranked = Finding.bySeverity(Finding.withIDs(all))
        findings = Array(ranked.prefix(limit))
        omitted = [:]
        for finding in ranked.dropFirst(limit) { omitted[finding.severity, default: 0] += 1 }
    }
}

extension [Evidence] {
    /// What the tools tell their reader, each sentence once.
    var remarks: [String] {
        var seen: Set<String> = []
        return flatMap(\.notes).map(\.sentence).filter { seen.insert($0).inserted }
    }
}

/// One number with its meaning.
public struct Metric: Sendable, Hashable {
    /// A stable name for programs, such as `code_lines`.
    public var name: String
    /// A name for people, such as `lines of code`.
    public var label: String
    public var value: Double
    public var unit: Unit

    public enum Unit: String, Sendable, Hashable {
        case count, percent, lines, bytes
    }

    public init(_ name: String, _ label: String, _ value: Double, unit: Unit = .count) {
        self.name = name
        self.label = label
        self.value = value
        self.unit = unit
    }
}

/// A small table, ready to be shown.
public struct EvidenceTable: Sendable, Hashable {
    public var title: String
    public var columns: [Column]
    public var rows: [[String]]
    /// Rows that did not fit.
    public var omittedRows: Int

    public struct Column: Sendable, Hashable {
        public var name: String
        /// Numbers stand to the right.
        public var isNumber: Bool

        public init(_ name: String, isNumber: Bool = false) {
            self.name = name
            self.isNumber = isNumber
        }
    }

    /// Keeps the first `limit` rows and counts the others.
    public init(title: String, columns: [Column], rows: [[String]], limit: Int) {
        self.title = title
        self.columns = columns
        self.rows = Array(rows.prefix(limit))
        omittedRows = max(0, rows.count - limit)
    }
}

/// How much of what was asked about was really looked at, in the tool's own unit (bytes of source for file tools).
public struct Coverage: Sendable, Hashable {
    public var examined: Int
    public var seen: Int

    public init(examined: Int, seen: Int) {
        self.examined = examined
        self.seen = seen
    }

    /// 0 to 1; where there was nothing to look at, 0.
    public var share: Double { seen > 0 ? min(1, Double(examined) / Double(seen)) : 0 }
}
