public import AnalysisKit

/// The limits that only this module's agents use.
public struct WebLimits: LimitGroup {
    // MARK: API documents

    /// One file of an OpenAPI document, in bytes.
    public var apiDocumentBytes: Int = 16 * 1024 * 1024
    /// Files that one document consists of; references to further ones are not followed.
    public var apiDocumentFiles: Int = 10_000
    /// Those of them that are fetched from a server.
    public var apiDocumentFetches: Int = 200
    /// Schemas and members that are looked at to judge one value, or to compare two documents.
    public var schemaSteps: Int = 1_000_000
    /// Steps in which a pattern must be found in a text, or it counts as neither there nor missing.
    public var patternSteps: Int = 100_000
    /// Operations of a server that are called.
    public var probedOperations: Int = 60
    /// After which no further one is called.
    public var probeTime: Duration = .seconds(60)

    // MARK: Research

    /// What is asked, in bytes.
    public var questionBytes: Int = 1_000
    /// Pages that a task may name.
    public var researchPages: Int = 20
    /// How many links lie between a named page and the farthest page that is read.
    public var researchLinkDepth: Int = 2
    /// Links that are followed at each depth.
    public var researchLinks: Int = 6
    /// Hits of one search.
    public var searchHits: Int = 10
    /// Passages, the best first, whose sentences may be quoted.
    public var rankedPassages: Int = 40
    /// Sentences of a summary.
    public var quotedSentences: Int = 10

    // MARK: Integration

    /// A recorded request with its body, in bytes: GitHub sends up to 25 MB.
    public var webhookBytes: Int = 25 * 1024 * 1024
    /// Its headers.
    public var webhookHeaders: Int = 100
    /// The secret by which requests are signed, in bytes.
    public var webhookSecretBytes: Int = 4_096
    /// Up to this size a body is written anew to find out how it was changed, in bytes.
    public var rewrittenBodyBytes: Int = 256 * 1024

    public init() {}
}

extension Limits {
    public var web: WebLimits {
        get { self[WebLimits.self] }
        set { self[WebLimits.self] = newValue }
    }
}
