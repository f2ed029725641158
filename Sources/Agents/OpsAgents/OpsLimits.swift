public import AnalysisKit

/// The limits that only this module's agents use.
public struct OpsLimits: LimitGroup {
    // MARK: Data

    public var dataColumns: Int = 2_000
    /// Tables of one directory, archive or workbook; the rest are counted.
    public var dataTables: Int = 100
    /// Numbers and dates of one table that are kept for exact quantiles, at 8 bytes each. More are sampled.
    public var dataValues: Int = 24_000_000
    /// Hashes of one table's rows and keys that are kept to find repeats, at 8 bytes each. Later rows are not compared.
    public var dataHashes: Int = 16_000_000
    /// Memory for counting the distinct values of one table exactly, in bytes. Further ones are estimated.
    public var distinctValueBytes: Int = 48 * 1024 * 1024
    /// The shared strings of an xlsx workbook, in bytes.
    public var workbookTextBytes: Int = 128 * 1024 * 1024
    /// Rows that are sampled for correlations and drift.
    public var relatedRows: Int = 100_000
    /// Columns of numbers that are compared with each other.
    public var relatedColumns: Int = 30

    // MARK: Deployment

    /// Objects of Kubernetes manifests that are looked at together; the rest are counted.
    public var kubernetesObjects: Int = 2_000
    /// Instructions of one Dockerfile; a longer one is named and not read.
    public var dockerfileInstructions: Int = 1_000
    /// Applications for which manifests are generated; the rest are named.
    public var generatedApplications: Int = 4

    // MARK: Monitoring

    /// Combinations of labels above which a metric is a finding.
    public var metricSeries: Int = 1_000
    /// `parameters.queries`, and one expression of a rule, in bytes.
    public var promQLBytes: Int = 16 * 1024
    /// Lines of `parameters.queries`.
    public var promQLQueries: Int = 20
    /// How deeply an expression of PromQL may be nested, and its operators. Beyond, it is not judged.
    public var promQLDepth: Int = 100
    public var promQLParts: Int = 1_000
    /// Panels of a dashboard that is made.
    public var dashboardPanels: Int = 16

    // MARK: Performance

    /// Requests that are sent to an address in order to measure it.
    public var sampledRequests: Int = 300
    /// How many of them a second.
    public var sampledRequestsPerSecond: Int = 20
    /// How many of them may be without an answer at a time. One more is not sent, and counts as failed.
    public var sampledRequestsInFlight: Int = 32
    /// All their answers together, in bytes: of a long one fewer are asked for.
    public var sampledBytes: Int = 64 * 1024 * 1024
    /// Logged requests that are kept for exact quantiles, at 16 bytes each. More are sampled; counts stay exact.
    public var loggedRequests: Int = 12_000_000
    /// Queries that are read from logs; the rest of the logs is reported as not read.
    public var loggedQueries: Int = 1_000_000
    /// Routes, or shapes of queries, that are told apart in logs; the others are taken together. At most 65,000.
    public var loggedRoutes: Int = 20_000
    /// One query plan or profile, in bytes. Of a longer target the beginning is read.
    public var recordingBytes: Int = 32 * 1024 * 1024

    public init() {}
}

extension Limits {
    public var ops: OpsLimits {
        get { self[OpsLimits.self] }
        set { self[OpsLimits.self] = newValue }
    }
}
