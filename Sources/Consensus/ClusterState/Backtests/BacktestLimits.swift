/// These values belong to the state machine version.
public enum BacktestLimits {
    public static let recordDays: UInt32 = 365
    /// The backtests that the state keeps. A new one displaces a finished one.
    public static let kept = 64
    public static let runningPerUser = 4
    public static let runs = 1_000
    /// The control runs of one task.
    public static let repeats = 20
    /// The runs of one backtest that are offered at a time, so that it leaves most of a worker's slots free.
    public static let openRuns = 4
    /// How long a run may wait for a worker, how long a worker may have it, and how long its scorer may take.
    public static let runMilliseconds: UInt64 = 3_600_000
    static let promptBytes = 64 << 10
    static let comparisonMilliseconds: UInt64 = 30 * 86_400_000
    static let scoreBytes = 32

    /// The size of one run's comparison.
    public static func comparisonBytes(amongRuns count: Int) -> Int { min(64 << 10, (1 << 20) / max(1, count)) }
}
