/// The mean of all values at first, and an exponentially weighted mean once the window is full.
struct RunningMean: Archived {
    private(set) var count: Double = 0
    private(set) var value: Double = 0

    mutating func add(_ sample: Double, window: Double) {
        count += 1
        value += (sample - value) / min(count, window)
    }

    mutating func archive(_ archive: inout Archive) {
        archive.field(&count)
        archive.field(&value)
    }
}
