/// What a vendor does in its own way, beyond its dialect.
struct Vendor: Sendable {
    var error = ErrorForm.openAI
    /// Where they differ from ``Meaning/common``.
    var codes: [Meaning: ErrorCode] = [:]
    var usage = UsagePlace.ownChunkIfAsked
    /// What its answers call the model's reasoning; nil if they have none.
    var reasoning: String?
    /// Sent while the model thinks, before the first event of a stream.
    var streamPreamble = ""
    /// The same before the body of a whole answer.
    var bodyPreamble = ""
    var lineEnd = "\n"
    var needsKey = true
    var hasEmbeddings = true
    /// Whole lines that come with each answer.
    var headers = ""

    /// Where a stream of OpenAI's dialect tells what it used.
    enum UsagePlace {
        /// After the last choice, in a chunk without choices, if `stream_options.include_usage` is set.
        case ownChunkIfAsked
        case ownChunk
        /// In the chunk that has the finish reason.
        case lastChunk
        /// Without choices, before the chunk that has the finish reason.
        case lastButOne
        /// In the choice that has the finish reason.
        case choice
        /// As `x_groq.usage`.
        case groq
    }

    func errorCode(_ meaning: Meaning) -> ErrorCode { codes[meaning] ?? meaning.common }

    /// The vendor of this name; one without quirks if it has none.
    static func named(_ name: String, speaking dialect: Dialect) -> Vendor {
        if let vendor = table[name] { return vendor }
        return switch dialect {
        case .openAI: Vendor()
        case .gemini: gemini
        case .cohere: cohere
        case .anthropic: anthropic
        case .ollama: ollama
        }
    }
}
