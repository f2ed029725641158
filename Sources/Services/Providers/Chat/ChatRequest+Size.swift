import JSON

extension ChatRequest {
    /// Of English text. Providers report their own counts afterwards.
    static let bytesPerToken: Int = 4
    /// About what vendors count for a photograph.
    private static let tokensPerImage: Int = 1_000

    /// An estimate of the input tokens, without any vendor's tokenizer.
    public var estimatedTokens: Int { promptBytes / Self.bytesPerToken + fileCount * Self.tokensPerImage }

    /// The number of images and other files.
    var fileCount: Int { messages.reduce(0) { sum, message in sum + message.parts.count { $0.text == nil } } }

    var images: [ImageSource] { messages.flatMap { $0.parts.compactMap(\.image) } }

    /// Of all the text that the model reads.
    public var promptBytes: Int {
        messages.reduce(schemaBytes) { sum, message in
            let text = message.parts.reduce(message.reasoning?.utf8.count ?? 0) { $0 + ($1.text?.utf8.count ?? 0) }
            return message.toolCalls.reduce(sum + text) { $0 + $1.arguments.utf8.count }
        }
    }

    /// Of the tools and the response format.
    public var schemaBytes: Int {
        var bytes = tools.reduce(0) { sum, tool in
            sum + tool.name.utf8.count + tool.description.utf8.count + tool.parameters.written().count
        }
        if case .jsonSchema(_, let schema, _) = format { bytes += schema.written().count }
        return bytes
    }
}
