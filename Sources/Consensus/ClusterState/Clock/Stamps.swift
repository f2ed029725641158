/// The two times of an entry, in microseconds.
struct Stamps {
    /// Far beyond any real time, and low enough that a damaged stamp cannot cause an overflow.
    private static let limit: UInt64 = 1 << 60

    let cluster: UInt64
    let wall: UInt64

    private var offset: Int64 { Int64(min(wall, Self.limit)) - Int64(min(cluster, Self.limit)) }

    /// How far wall time has jumped ahead since an earlier entry. Nil if cluster time explains the change.
    func jump(since earlier: Stamps) -> Int64? {
        // The leader slews cluster time towards wall time, so it runs at 101% or 99% until the offset is gone.
        let passed = Int64(min(cluster.subtractingSaturated(earlier.cluster), Self.limit))
        let before = earlier.offset
        let slewed = before > 0 ? max(0, before - passed / 101) : min(0, before + passed / 99)
        let tolerance = Int64(ClockLimits.smallestJump)
        let explained = (min(before, slewed) - tolerance)...(max(before, slewed) + tolerance)
        return explained.contains(offset) ? nil : offset - slewed
    }
}
