/// What a provider sends, before the network has its way with it.
struct Answer {
    var status = 200
    var contentType = "application/json"
    /// Whole lines.
    var headers = ""
    /// Sent at once, while the model thinks.
    var preamble = ""
    /// The body, in the pieces in which a stream is sent.
    var chunks: [String]
    var isStreamed = false

    /// A whole answer.
    init(_ body: String, status: Int = 200) {
        chunks = [body]
        self.status = status
    }

    /// A stream.
    init(chunks: [String], contentType: String = "text/event-stream") {
        self.chunks = chunks
        self.contentType = contentType
        isStreamed = true
    }
}
