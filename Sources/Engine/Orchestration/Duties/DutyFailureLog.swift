import Logging
import Storage

/// Logs the errors that the passes of one duty throw.
struct DutyFailureLog {
    /// Within this time after a warning, the same error is logged at debug level.
    static let warningInterval = Duration.seconds(60)

    private let duty: String
    private let logger: Logger
    private var lastWarning: (reason: String, time: ContinuousClock.Instant)?

    init(duty: String, logger: Logger) {
        self.duty = duty
        self.logger = logger
    }

    mutating func record(_ error: any Error, at now: ContinuousClock.Instant = .now) {
        let reason = "\(error)"
        let isRepeated = lastWarning.map { $0.reason == reason && now - $0.time < Self.warningInterval } ?? false
        let warns = !isRepeated && !Self.isReportedByProjector(error)
        if warns { lastWarning = (reason, now) }
        logger.log(level: warns ? .warning : .debug, "cannot \(duty)", metadata: ["error": "\(reason)"])
    }

    /// The task projector reports an outage or a database that does not match the cluster, and migrates the schema.
    private static func isReportedByProjector(_ error: any Error) -> Bool {
        if case .unavailable(let cause)? = error as? FileStoreError { return isReportedByProjector(cause) }
        guard let error = error as? StorageError else { return false }
        return switch error {
        case .failed, .unwritable, .invalidQuery: false
        case .unavailable, .notMigrated, .newerSchema, .foreignDatabase, .newerGeneration, .ahead, .behind,
            .tooFarBehind:
            true
        }
    }
}
