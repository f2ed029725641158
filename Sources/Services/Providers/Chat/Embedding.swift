/// Texts whose meaning is wanted as vectors.
public struct EmbeddingRequest: Sendable, Hashable {
    /// 1 to ``ProviderLimits/embeddingInputs``.
    public var inputs: [String]
    /// Token IDs of the model's tokenizer, instead of `inputs`.
    public var tokens: [[Int]] = []
    /// The length of each vector where the model can choose, nil for its own.
    public var dimensions: Int?

    public init(_ inputs: [String], dimensions: Int? = nil) {
        self.inputs = inputs
        self.dimensions = dimensions
    }

    var count: Int { inputs.count + tokens.count }
    /// Of each input; estimated for texts.
    var tokenCounts: [Int] { inputs.map { $0.utf8.count / ChatRequest.bytesPerToken } + tokens.map(\.count) }

    /// At least one. An input that exceeds the token limit by itself is a batch of its own.
    func batches(inputs inputLimit: Int, tokens tokenLimit: Int) -> [EmbeddingRequest] {
        var (batches, size) = ([EmbeddingRequest([], dimensions: dimensions)], 0)
        for (index, tokenCount) in tokenCounts.enumerated() {
            let taken = batches[batches.count - 1].count
            if taken == inputLimit || taken > 0 && size + tokenCount > tokenLimit {
                batches.append(EmbeddingRequest([], dimensions: dimensions))
                size = 0
            }
            size += tokenCount
            if tokens.isEmpty {
                batches[batches.count - 1].inputs.append(inputs[index])
            } else {
                batches[batches.count - 1].tokens.append(tokens[index])
            }
        }
        return batches
    }
}

/// One vector for each input, in their order.
public struct Embeddings: Sendable, Hashable {
    public var vectors: [[Float]]
    /// The model as the provider names it.
    public var model: String
    /// Nil where the provider does not say.
    public var usage: TokenUsage?

    public init(vectors: [[Float]], model: String, usage: TokenUsage?) {
        self.vectors = vectors
        self.model = model
        self.usage = usage
    }
}
