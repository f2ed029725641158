public import RaftServer

extension RequestError {
    public static let metricLabels = [
        "no_quorum", "disk_full", "timeout", "overloaded", "too_large", "stopped", "cancelled",
    ]

    /// A fixed word, for metrics and spans.
    public var metricLabel: String {
        switch self {
        case .noQuorum, .cutOff: "no_quorum"
        case .diskFull: "disk_full"
        case .timedOut: "timeout"
        case .overloaded: "overloaded"
        case .tooLarge: "too_large"
        case .stopped, .rolledBack: "stopped"
        case .cancelled: "cancelled"
        }
    }
}
