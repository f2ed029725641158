extension StringProtocol {
    /// Without blanks, tabs and line ends around it.
    @inlinable
    public var trimmed: String {
        if !utf8.contains(where: { $0 <= 32 }) { return String(self) }
        var bytes = Array(utf8)[...]
        while let first = bytes.first, first == 32 || (9...13).contains(first) { bytes.removeFirst() }
        while let last = bytes.last, last == 32 || (9...13).contains(last) { bytes.removeLast() }
        return String(decoding: bytes, as: UTF8.self)
    }
}
