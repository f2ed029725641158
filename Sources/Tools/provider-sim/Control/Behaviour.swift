/// How a provider answers, as `PUT /control/{provider}` sets it.
struct Behaviour: Sendable {
    /// Before the head of an answer.
    var latencyMilliseconds = 0
    /// Between the head and the first piece of the body.
    var firstChunkMilliseconds = 0
    /// Between the pieces of a stream.
    var chunkMilliseconds = 0
    /// How long a text is.
    var tokens = 16
    /// The only key that is accepted; nil accepts any.
    var key: String?
    /// What the model says to the first calls, one after the other.
    var replies: [PlannedReply] = []
    /// The first that applies to a call is the one that happens.
    var faults: [Fault] = []

    init() {}

    /// - Throws: what is wrong, for the client.
    init(_ json: JSON) throws(ControlError) {
        let members = try ControlMembers(
            json, names: ["latency_ms", "first_chunk_ms", "chunk_ms", "tokens", "key", "replies", "faults"])
        latencyMilliseconds = try members.integer("latency_ms", in: 0...Limits.milliseconds) ?? 0
        firstChunkMilliseconds = try members.integer("first_chunk_ms", in: 0...Limits.milliseconds) ?? 0
        chunkMilliseconds = try members.integer("chunk_ms", in: 0...Limits.milliseconds) ?? 0
        tokens = try members.integer("tokens", in: 0...Limits.tokens) ?? tokens
        key = try members.string("key")
        for value in try members.list("replies", atMost: Limits.replies) { replies.append(try PlannedReply(value)) }
        for value in try members.list("faults", atMost: Limits.faults) { faults.append(try Fault(value)) }
    }
}

/// Something that goes wrong.
struct Fault: Sendable {
    enum Kind: String, CaseIterable {
        /// An error in the vendor's form.
        case status
        /// No head ever comes.
        case hang
        /// The body stops in the middle; the connection stays open.
        case stall
        /// The body comes byte by byte.
        case slow
        /// The connection is closed in the middle of the body.
        case cut
        /// The connection is reset before any byte.
        case reset
        /// JSON that ends in the middle.
        case malformed
        /// A body without end.
        case huge
        /// A web page with status 200.
        case contentType = "content_type"
        /// An error after status 200.
        case inBand = "in_band"
        /// A proper answer without text.
        case empty
    }

    var kind: Kind
    var status = 500
    var retryAfter: RetryAfter?
    /// Nil for what the status means by itself.
    var meaning: Meaning?
    /// Of the calls it applies to, drawn from the seed.
    var share = 1.0
    /// Calls since the behaviour was set that are spared.
    var skip = 0
    /// How many calls after them it applies to; nil for all.
    var first: Int?
    /// How much of a stream comes before it.
    var afterChunks = 1

    init(_ json: JSON) throws(ControlError) {
        let members = try ControlMembers(
            json,
            names: ["kind", "status", "retry_after", "body", "share", "first", "skip", "after_chunks"])
        let kinds = Kind.allCases.map(\.rawValue).joined(separator: ", ")
        guard let kind = try members.string("kind").flatMap(Kind.init) else {
            throw ControlError("kind must be one of \(kinds)")
        }
        self.kind = kind
        status = try members.integer("status", in: 400...599) ?? status
        if let text = try members.string("retry_after") { retryAfter = try RetryAfter(text) }
        if let name = try members.string("body") {
            guard let meaning = Meaning(rawValue: name), Meaning.named.contains(meaning) else {
                throw ControlError("body must be one of \(Meaning.named.map(\.rawValue).joined(separator: ", "))")
            }
            self.meaning = meaning
        }
        share = try members.share("share") ?? share
        skip = try members.integer("skip", in: 0...Int.max / 2) ?? skip
        first = try members.integer("first", in: 0...Int.max / 2)
        afterChunks = try members.integer("after_chunks", in: 0...Limits.tokens) ?? afterChunks
    }

    /// - Parameter call: how many came before it since the behaviour was set.
    func applies(to call: Int, random: inout some RandomNumberGenerator) -> Bool {
        guard call >= skip, call - skip < first ?? .max else { return false }
        return share >= 1 || Double.random(in: 0..<1, using: &random) < share
    }
}
