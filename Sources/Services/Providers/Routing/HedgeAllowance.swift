/// Second calls for the sake of speed cost money and load: they may be a fixed share of all requests.
struct HedgeAllowance: Sendable {
    private var hundredths = 0

    /// Saved up in quiet times, for the moment in which a provider begins to hang.
    private static let most = 20 * 100

    mutating func requestBegan(percent: Int) { hundredths = min(hundredths + percent, Self.most) }

    /// Whether there is enough for another one.
    var isLeft: Bool { hundredths >= 100 }

    /// Also by those without which a request would be lost: they go out in any case, and fewer go out for speed afterwards.
    mutating func spend() { hundredths = max(hundredths - 100, -Self.most) }
}
