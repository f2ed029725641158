/// One reading of a machine's two clocks, in microseconds.
public struct LocalTime: Sendable {
    /// Far beyond any real time, and low enough that sums and differences cannot overflow.
    private static let limit: UInt64 = 1 << 60

    public let monotonic: UInt64
    public let wall: UInt64

    public init(monotonic: UInt64, wall: UInt64) {
        self.monotonic = min(monotonic, Self.limit)
        self.wall = min(wall, Self.limit)
    }

    /// Constant until the wall clock jumps.
    var offset: Int64 { Int64(wall) - Int64(monotonic) }
}
