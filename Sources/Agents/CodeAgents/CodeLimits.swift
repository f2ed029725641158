public import AnalysisKit

/// The limits that only this module's agents use.
public struct CodeLimits: LimitGroup {
    /// A target with at most this many files has its informational findings listed by default.
    public var smallTargetFiles: Int = 20

    // MARK: Documentation

    /// One Markdown document, in bytes: its parser cannot be interrupted.
    public var markdownBytes: Int = 256 * 1024
    /// Links of documents to web pages that are followed, and the time after which no further one is.
    public var documentLinks: Int = 20
    public var documentLinkTime: Duration = .seconds(10)
    /// The generated outline, changelog and diagram, in bytes. Together they fit into `artifactBytes`.
    public var outlineBytes: Int = 11 * 1024
    public var changelogBytes: Int = 7 * 1024
    public var diagramBytes: Int = 4 * 1024
    /// Public symbols that the outline chooses from, and files per language whose imports the diagram shows.
    public var outlineSymbols: Int = 20_000
    public var diagramFiles: Int = 20_000

    // MARK: Tests

    /// One report of a test run, in bytes.
    public var testReportBytes: Int = 16 * 1024 * 1024
    /// All generated drafts of tests, in bytes.
    public var draftBytes: Int = 20 * 1024
    /// Functions in one file of drafts.
    public var draftsPerFile: Int = 12

    // MARK: Child processes

    /// How long `git log` may take. A long history needs seconds of CPU, on cores that other tools share.
    public var gitTime: Duration = .seconds(120)
    /// What `git log` may write, in bytes; what comes after is cut and said so.
    public var gitOutputBytes: Int = 4 * 1024 * 1024
    /// Commits that are read, newest first.
    public var gitCommits: Int = 2_000

    // MARK: Thresholds of the code analysis

    /// Cyclomatic complexity above which a function is a finding; twice as much is a finding of medium severity.
    public var functionComplexity: Int = 15
    /// Lines above which a function is a finding; twice as many is a finding of medium severity.
    public var functionLines: Int = 100
    /// Tokens that two passages must share to be called a duplicate.
    public var duplicateTokens: Int = 100
    /// Tokens kept for comparison with later files, at eight bytes each: about a million lines of code.
    public var duplicateIndexTokens: Int = 8_000_000

    public init() {}
}

extension Limits {
    public var code: CodeLimits {
        get { self[CodeLimits.self] }
        set { self[CodeLimits.self] = newValue }
    }
}
