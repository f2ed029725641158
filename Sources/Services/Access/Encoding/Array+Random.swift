extension [UInt8] {
    /// From the system's generator, which nobody can predict.
    static func random(count: Int) -> [UInt8] {
        (0..<count).map { _ in UInt8.random(in: .min ... .max) }
    }
}
