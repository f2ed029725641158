/// What the models expect of one step.
public struct StepEstimate: Sendable {
    public static let priorQuality: Double = 0.8

    public var success: Double
    public var seconds: Quantiles
    public var costUSD: Quantiles
    public var rating: AgentRating
    /// Whether duration and cost come from history. If not, they are priors.
    public var hasAmounts: Bool = false
    /// Whether the input is more than twice as large as any that the agent has finished.
    public var isExtrapolated: Bool = false
    /// From 0 without history towards 1.
    public var confidence: Double = 0

    /// The priors.
    init(_ features: Features, rating: AgentRating) {
        let hasModel = !features.provider.isEmpty
        success = SuccessModel.prior
        seconds = hasModel ? Quantiles(p50: 10, p90: 60) : Quantiles(p50: 1, p90: 10)
        costUSD = hasModel ? Quantiles(p50: 0.001, p90: 0.02) : Quantiles(p50: 0, p90: 0)
        self.rating = rating
    }
}
