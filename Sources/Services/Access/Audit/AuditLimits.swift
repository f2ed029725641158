/// Every bound of the audit trail.
///
/// | Limit | Unit | What happens beyond |
/// |---|---|---|
/// | `actsPerSecond` | acts | the rest of the second is counted, and not named |
/// | `waitingActs` | acts | while the log takes nothing: those that come are counted, and not named |
public struct AuditLimits: Sendable {
    /// How long acts are gathered: repeats within it become one record.
    public var gatheringPause = Duration.seconds(1)
    /// Different acts of one pause that get a record each.
    public var actsPerSecond = 200
    /// Acts that wait for the log: some megabytes.
    public var waitingActs = 10_000
    /// Acts of one command; apply takes 256.
    public var actsPerCommand = 256
    /// An act that comes into the log later than this says so.
    public var mentionedDelay = Duration.seconds(10)
    /// How often a leader signs how far the chain has come, if there is anything new.
    public var checkpointInterval = Duration.seconds(600)

    public init() {}
}
