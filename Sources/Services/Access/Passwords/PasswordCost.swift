/// What it costs to compute a hash with scrypt (RFC 7914). The defaults are OWASP's for 32 MiB of memory.
public struct PasswordCost: Equatable, Sendable {
    /// The binary logarithm of N.
    public var iterationsLog2: UInt64 = 15
    /// r.
    public var blockSize: UInt64 = 8
    /// p.
    public var parallelism: UInt64 = 3

    public init() {}

    /// Nil for what `text` does not write.
    init?(_ text: Substring) {
        let parts = text.split(separator: ",", omittingEmptySubsequences: false)
        let values = zip(parts, ["ln=", "r=", "p="]).compactMap { part, name in
            part.hasPrefix(name) ? UInt64(part.dropFirst(name.count)) : nil
        }
        guard parts.count == 3, values.count == 3 else { return nil }
        (iterationsLog2, blockSize, parallelism) = (values[0], values[1], values[2])
    }

    var text: String { "ln=\(iterationsLog2),r=\(blockSize),p=\(parallelism)" }
}
