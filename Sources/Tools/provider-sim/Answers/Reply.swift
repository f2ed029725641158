/// What the model says, without its dialect. The same question gets the same reply.
struct Reply {
    let id: String
    let model: String
    /// Token by token: the text, or a call's arguments.
    var pieces: [String]
    /// The name of the tool that is called.
    var tool: String?
    let inputTokens: Int
    /// The maximum of tokens came before the end.
    private var isCut: Bool

    enum Finish { case stop, length, toolCall }

    var finish: Finish { isCut ? .length : tool == nil ? .stop : .toolCall }
    var text: String { pieces.joined() }
    var outputTokens: Int { pieces.count }

    /// - Parameters:
    ///   - seed: of the request.
    ///   - tokens: how long a text is, if the question does not want it shorter.
    init(to question: Question, seed: UInt64, bodyBytes: Int, tokens: Int) {
        id = String(seed, radix: 16)
        model = question.model
        inputTokens = max(1, bodyBytes / 4)
        tool = question.tool?.name
        let limit = max(0, question.maximumTokens ?? .max)
        if let schema = question.tool?.parameters ?? question.schema {
            let all = Reply.fragments(of: SchemaExample.text(for: schema))
            pieces = Array(all.prefix(limit))
            isCut = all.count > limit
        } else {
            pieces = Words.text(min(tokens, limit), seed: seed)
            isCut = tokens > limit
        }
    }

    /// The model says what a test wants to hear.
    mutating func follow(_ plan: PlannedReply) {
        tool = plan.tool
        pieces = Reply.fragments(of: plan.text)
        isCut = false
    }

    /// The model has nothing to say.
    mutating func fallSilent() {
        pieces = []
        tool = nil
    }

    private static func fragments(of text: String) -> [String] {
        var rest = text[...]
        var result: [String] = []
        while !rest.isEmpty {
            result.append(String(rest.prefix(6)))
            rest = rest.dropFirst(6)
        }
        return result
    }
}

/// Text and numbers out of a seed.
enum Words {
    private static let all = [
        "able", "acid", "also", "army", "away", "baby", "back", "ball", "band", "bank", "base", "bath", "bear", "beat",
        "been", "bell", "belt", "best", "bird", "blow", "blue", "boat", "body", "bone", "book", "born", "both", "bowl",
        "bulk", "burn", "bush", "busy",
    ].map { " " + $0 }

    static func text(_ count: Int, seed: UInt64) -> [String] {
        var state = seed
        return (0..<count).map { _ in
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return all[Int(state >> 59)]
        }
    }

    /// As the members of a JSON array, each between -0.5 and 0.5.
    static func vector(_ count: Int, seed: UInt64) -> String {
        numbers(count, seed: seed).map { "\($0)" }.joined(separator: ",")
    }

    /// Multiples of 1/1024, which a 32-bit float represents exactly.
    static func numbers(_ count: Int, seed: UInt64) -> [Double] {
        var state = seed
        return (0..<count).map { _ in
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return Double(Int(state >> 54) - 512) / 1_024
        }
    }

    /// FNV-1a.
    static func seed(of bytes: some Sequence<UInt8>) -> UInt64 {
        var hash: UInt64 = 0xcbf2_9ce4_8422_2325
        for byte in bytes { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01b3 }
        return hash
    }
}
