/// What a JSON text from a client may be.
public struct JSONLimits: Sendable {
    /// Arrays and objects within each other.
    public var depth = 64
    /// One string or name, decoded.
    public var stringBytes = 64 << 10
    /// Values of all kinds: a small text must not grow into a large tree.
    public var values = 65_536
    /// Whether strings may hold U+0000. PostgreSQL cannot keep it as text.
    public var takesNUL = false
    /// Accepts duplicate names, and replaces invalid UTF-8 and lone surrogates with U+FFFD.
    public var isLenient = false
    /// Members of the outermost object whose text is only passed on. They are checked, but their arrays and objects come back
    /// empty, and only `depth` applies within them. So a large value needs no large tree.
    public var opaqueMembers: [String] = []

    public init(
        depth: Int = 64, stringBytes: Int = 64 << 10, values: Int = 65_536, takesNUL: Bool = false,
        isLenient: Bool = false
    ) {
        self.depth = depth
        self.stringBytes = stringBytes
        self.values = values
        self.takesNUL = takesNUL
        self.isLenient = isLenient
    }

    /// For text that must not be lost over one bad character. Only its depth is limited.
    public static let lenient = JSONLimits(stringBytes: .max, values: .max, takesNUL: true, isLenient: true)
}
