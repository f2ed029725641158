import Foundation

extension Double {
    /// Of a ratio. Rounded down, so that 100 % means all.
    var asPercent: String { String(format: "%.3f %%", (self * 100_000 + 1e-6).rounded(.down) / 1_000) }
    /// Of seconds.
    var asMilliseconds: String { String(format: "%.0f ms", self * 1_000) }
    /// Of seconds.
    var asSeconds: String { String(format: "%.1f s", self) }
}
