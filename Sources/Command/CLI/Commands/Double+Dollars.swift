import ArgumentParser

extension Double {
    /// Reads a flag's amount. `Double` itself also accepts `nan` and `inf`, which JSON cannot hold.
    static func dollars(_ text: String) throws -> Double {
        guard let amount = Double(text), amount.isFinite else {
            throw ValidationError("must be a number, such as 2.50")
        }
        return amount
    }
}
