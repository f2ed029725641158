/// Improves the estimate for an interrupted call with the counts of earlier calls. Most providers report cache hits
/// and hidden reasoning only at the end of a response.
struct UsageHistory: Sendable {
    /// A prompt that is long enough for a provider to cache.
    struct Prompt: Sendable {
        private static let shortestCachedTokens = 1_024

        /// A hash of the first message.
        let opening: Affinity
        let estimatedTokens: Int

        init?(_ messages: [ChatMessage], estimatedTokens: Int) {
            guard estimatedTokens >= Self.shortestCachedTokens, let first = messages.first else { return nil }
            opening = Affinity(conversation: [first])
            self.estimatedTokens = estimatedTokens
        }
    }

    private struct Conversation: Sendable, Hashable {
        let deployment: DeploymentID
        let user: String
        let opening: Affinity
    }

    private struct Input: Sendable {
        let estimated: Int
        let reported: Int
        let cached: Int
        let time: ContinuousClock.Instant
    }

    private struct Output: Sendable {
        let tokens: Int
        let latency: Duration
    }

    private static let capacity = 4_096
    /// Assumed for hidden reasoning while nothing is known of a model. Hosted models write 50 to 200 tokens a second.
    private static let assumedTokensPerSecond = 100.0
    private static let cacheLifetime = Duration.seconds(600)

    private var inputs = RecentValues<Conversation, Input>(capacity: Self.capacity)
    /// The last response with reasoning of each model.
    private var outputs = RecentValues<DeploymentID, Output>(capacity: Self.capacity)
    /// The models that have reported the counts of a response.
    private var knownModels = RecentValues<DeploymentID, Bool>(capacity: Self.capacity)

    mutating func learn(from record: UsageRecord, at now: ContinuousClock.Instant) {
        guard let usage = record.usage, !usage.isEstimate else { return }
        let deployment = DeploymentID(provider: record.provider, model: record.model)
        knownModels.set(true, for: deployment)
        if usage.reasoning ?? 0 > 0, record.latency > .zero {
            outputs.set(Output(tokens: usage.output, latency: record.latency), for: deployment)
        }
        guard let prompt = record.prompt else { return }
        let cached = (usage.cachedInput ?? 0) + (usage.cacheWrite ?? 0)
        inputs.set(
            Input(estimated: prompt.estimatedTokens, reported: usage.input, cached: cached, time: now),
            for: Conversation(deployment: deployment, user: record.account.principal, opening: prompt.opening))
    }

    /// Returns the usage of a record, improved if it is an estimate.
    /// - Parameter isStopped: whether the caller has ended the call. Its silence so far may then have been reasoning.
    func improvedUsage(
        of record: UsageRecord, outputLimit: Int, isStopped: Bool = false, at now: ContinuousClock.Instant
    ) -> TokenUsage? {
        guard var usage = record.usage, usage.isEstimate else { return record.usage }
        let deployment = DeploymentID(provider: record.provider, model: record.model)
        if usage.reasoning ?? 0 == 0, let last = outputs[deployment] {
            let paced = Int(Double(last.tokens) * min(1, record.latency / last.latency))
            let hidden = min(paced, outputLimit) - usage.output
            if hidden > 0 {
                usage.reasoning = hidden
                usage.output += hidden
            }
        } else if isStopped, usage.output == 0, outputLimit > 0, knownModels[deployment] == nil {
            usage.output = min(outputLimit, Int(record.latency / .seconds(1) * Self.assumedTokensPerSecond))
            usage.reasoning = usage.output
        }
        guard let prompt = record.prompt, usage.input == prompt.estimatedTokens, usage.cachedInput == nil else {
            return usage
        }
        let conversation = Conversation(deployment: deployment, user: record.account.principal, opening: prompt.opening)
        guard let last = inputs[conversation], now - last.time < Self.cacheLifetime else { return usage }
        let repeated = min(usage.input, last.estimated)
        usage.input += last.reported * repeated / last.estimated - repeated
        usage.cachedInput = min(last.cached, usage.input)
        return usage
    }
}
