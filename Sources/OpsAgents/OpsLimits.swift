public import AnalysisKit

/// The limits that only this module's agents use.
public struct OpsLimits: LimitGroup {
    // MARK: Data

    /// Rows that are kept; the rest are counted.
    public var dataRows: Int = 100_000
    public var dataColumns: Int = 200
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
    /// Requests, or queries, that are read from logs; the rest are counted.
    public var loggedRequests: Int = 300_000
    /// Routes, or shapes of queries, that are told apart in logs; the others are taken together.
    public var loggedRoutes: Int = 2_000

    public init() {}
}

extension Limits {
    public var ops: OpsLimits {
        get { self[OpsLimits.self] }
        set { self[OpsLimits.self] = newValue }
    }
}
