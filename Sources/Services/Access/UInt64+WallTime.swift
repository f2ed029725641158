extension UInt64 {
    /// Whether two wall times are less than an interval apart. A time far in the future is not recent: it comes from
    /// a clock that has been corrected since.
    func isWithin(_ interval: UInt64, of other: UInt64) -> Bool {
        Swift.max(self, other) - Swift.min(self, other) < interval
    }
}
