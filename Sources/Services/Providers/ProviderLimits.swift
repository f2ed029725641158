import JSON

/// Every bound of this room.
///
/// | Limit | Default | Beyond it |
/// |---|---|---|
/// | `providers`, `keysPerProvider`, `modelsPerProvider` | 64, 16, 64 | the configuration is refused |
/// | `messages`, `promptBytes` | 100,000, 256 MiB | the request is refused |
/// | `stopSequences`, `toolDefinitions` | 4, 2,048 | the request is refused |
/// | `embeddingInputs` | 2,048 | the request is refused |
/// | `responseBytes`, `embeddingResponseBytes` | 4 MiB, 32 MiB | the attempt fails with `tooLarge` |
/// | `streamBytes` | 64 MiB of a streamed answer, with what wraps it | the attempt fails with `tooLarge` |
/// | `longestStream` | 24 h | a streamed answer ends with a time-out, however lively it is |
/// | `streamLineBytes` | 4 MiB for a line and for a message of a stream | the attempt fails with `tooLarge` |
/// | `toolCalls` | 128 in a streamed answer | the attempt fails with `tooLarge` |
/// | `jsonDepth` | 64 containers in each other | what a provider sent is not JSON |
/// | `errorBodyBytes` | 64 KiB of a refused stream's body | the rest is not read |
/// | `estimatedOutputTokens` | 1,000 | what an answer is taken to have where the request sets no limit |
/// | `shortestSharedWait` | 1 s | a shorter wait that a provider asks for is this node's own business |
/// | `probeTokens` | 16 | how long a probe's answer may be |
/// | `errorDetailCharacters` | 300 | a provider's words about a failure are cut |
/// | `longestRetryAfter` | 24 h | a longer wait that a provider asks for counts as this |
/// | `longestTimeout` | 10 min | the configuration is refused |
/// | `outputTokens` | 1,000,000 | the configuration is refused |
/// | `configuredCount` | 1,000,000,000 for rates and context | the configuration is refused |
public struct ProviderLimits: Sendable, Equatable {
    public var providers = 64
    public var keysPerProvider = 16
    public var modelsPerProvider = 64
    public var messages = 100_000
    public var promptBytes = 256 << 20
    public var stopSequences = 4
    public var toolDefinitions = 2_048
    public var embeddingInputs = 2_048
    /// Inputs per call to a provider: their vectors fit in `embeddingResponseBytes` even as decimal numbers.
    public var embeddingBatch = 256
    /// Estimated tokens per call; OpenAI accepts 300,000.
    public var embeddingBatchTokens = 150_000
    /// Length of the response to a capability check, without reasoning.
    public var checkTokens = 64
    /// Larger prompts take too long to redact and encode on an event loop.
    public var smallPromptTokens = 4_000
    public var responseBytes = 4 << 20
    public var embeddingResponseBytes = 32 << 20
    public var streamBytes = 64 << 20
    public var longestStream: Duration = .seconds(86_400)
    public var streamLineBytes = 4 << 20
    public var toolCalls = 128
    /// A property of the type, because JSON is read where no limits are at hand.
    public static let jsonDepth = JSONLimits.lenient.depth
    public var errorBodyBytes = 64 << 10
    public var estimatedOutputTokens = 1_000
    public var shortestSharedWait: Duration = .seconds(1)
    public var probeTokens = 16
    public var errorDetailCharacters = 300
    public var longestRetryAfter: Duration = .seconds(86_400)
    public var longestTimeout: Duration = .seconds(600)
    public var outputTokens = 1_000_000
    public var configuredCount = 1_000_000_000

    public init() {}
}
