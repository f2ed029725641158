import Glibc

/// `./cluster/test` shortens the long tests, unless it gets `--all` or `--filter`.
public enum TestSize {
    public static let isFull: Bool = getenv("TEST_ALL").map { String(cString: $0) } != "no"

    /// All of a randomized test's seeds, or the first quarter.
    public static func seeds(_ all: ClosedRange<UInt64>) -> [UInt64] {
        Array(all.prefix(isFull ? all.count : (all.count + 3) / 4))
    }
}
