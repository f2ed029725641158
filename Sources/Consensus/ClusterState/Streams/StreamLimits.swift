/// Like `Limits`, these belong to the state machine version.
public enum StreamLimits {
    /// The values of one write.
    public static let writeBytes = 448 << 10
    public static let writesPerCommand = 1_024
    public static let partNameBytes = 64
    public static let partsPerTask: UInt32 = 100_000
    public static let checkpointsPerPart = 2
    public static let noteBytes = 96
    public static let contextBytes = 2 << 10
    /// Every append rewrites the head, so it becomes a full chunk at this small size.
    static let chunkBytes = 1 << 10
    /// A longer stream loses its oldest chunks.
    static let bytesPerTask: UInt64 = 8 << 20
    /// The same while the cluster is short of memory, for a stream that cannot be folded.
    static let bytesPerTaskUnderPressure: UInt64 = 128 << 10
}
