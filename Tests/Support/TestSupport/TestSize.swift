import Glibc

/// `./cluster/test` shortens the long tests, unless it gets `--all` or `--filter`.
public enum TestSize {
    public static let isFull: Bool = getenv("TEST_ALL").map { String(cString: $0) } != "no"

    /// Environment variables for the nodes that a test starts.
    public static let nodeSettings: [String: String] =
        isFull ? [:] : ["AMAS_ACCESS_PASSWORD_COST": "10", "AMAS_CLUSTER_SEGMENT_MEGABYTES": "17"]

    /// All of a randomized test's seeds, or the first eighth.
    public static func seeds(_ all: ClosedRange<UInt64>) -> [UInt64] {
        Array(all.prefix(isFull ? all.count : (all.count + 7) / 8))
    }
}
