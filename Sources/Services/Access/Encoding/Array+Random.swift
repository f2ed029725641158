extension [UInt8] {
    /// From the system's generator, which nobody can predict.
    static func random(count: Int) -> [UInt8] {
        // Each number costs a system call, whatever its size.
        let numbers: [UInt64] = (0..<(count + 7) / 8).map { _ in UInt64.random(in: .min ... .max) }
        return numbers.withUnsafeBytes { [UInt8]($0.prefix(count)) }
    }
}
