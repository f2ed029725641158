extension String {
    /// The longest beginning, in whole Unicode scalars, that takes at most so many bytes as UTF-8.
    ///
    /// `ClusterState` stores texts that were cut so: another result would be another state on some of the nodes.
    public func cut(toBytes limit: Int) -> String {
        guard utf8.count > limit else { return self }
        var end = utf8.index(startIndex, offsetBy: limit)
        while utf8[end] & 0b1100_0000 == 0b1000_0000 { end = utf8.index(before: end) }
        return String(self[..<end])
    }
}
