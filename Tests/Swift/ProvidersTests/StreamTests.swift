import Egress
import JSON
import TestSupport
import Testing

@testable import Providers

/// These tests compute for seconds, which on the concurrency pool would make other tests' requests time out.
@MainActor
@Suite("Streams, whatever the bytes")
struct StreamTests {
    private func messages(_ text: String, _ framing: StreamFraming = .events, limitBytes: Int = 100) throws -> [String]
    {
        var messages = StreamMessages(framing, limitBytes: limitBytes)
        var found: [String] = []
        for byte in text.utf8 {
            messages.append([byte])
            while let message = try messages.next() { found.append(String(decoding: message, as: UTF8.self)) }
        }
        if let rest = try messages.rest() { found.append(String(decoding: rest, as: UTF8.self)) }
        return found
    }

    @Test("lines may end with CR, LF or both, and a byte order mark may come first", arguments: ["\n", "\r", "\r\n"])
    func lineEnds(end: String) throws {
        let text = ["\u{FEFF}data: a", "", ": comment", "event: x", "data:b", "data: c", "id: 7", "", "", "data", ""]
        #expect(try messages(text.joined(separator: end)) == ["a", "b\nc"])
        #expect(try messages(["\u{FEFF}a", "", " ", "b"].joined(separator: end), .lines) == ["a", "b"])
    }

    @Test("a last event without its blank line counts")
    func unfinished() throws {
        #expect(try messages("data: a\n\ndata: b\n") == ["a", "b"])
        #expect(try messages("data: a\n\ndata: b") == ["a", "b"])
    }

    @Test("a line at the limit is taken, one past it is not, whether it ends or not")
    func lineLimit() throws {
        let line = "data: " + String(repeating: "a", count: 94)
        #expect(try messages(line + "\n\n").count == 1)
        for text in [line + "a\n\n", line + "a"] {
            #expect(throws: StreamMessages.TooLong.self) { try messages(text) }
        }
        #expect(try messages("data: aaa\ndata: aaaa\ndata:a\n\n", limitBytes: 10) == ["aaa\naaaa\na"])
        #expect(throws: StreamMessages.TooLong.self) { try messages("data: aaa\ndata: aaaa\ndata:aa\n\n", limitBytes: 10) }
    }

    @Test("a stream at the limits of its bytes and tool calls is taken, one past them is not")
    func limits() throws {
        let provider = try provider(.openAIChat)
        let calls = (0..<3).map { #"{"index":\#($0),"id":"c\#($0)","function":{"name":"f","arguments":"{}"}}"# }
        let message =
            #"{"choices":[{"delta":{"tool_calls":[\#(calls.joined(separator: ","))]},"finish_reason":"tool_calls"}]}"#
        let body = Array("data: \(message)\n\n".utf8)
        var limits = ProviderLimits()
        limits.streamBytes = body.count
        limits.toolCalls = 3
        #expect(try completion(decoded([body], from: provider, limits: limits).get()).toolCalls.count == 3)
        var fewer = limits
        fewer.toolCalls = 2
        var shorter = limits
        shorter.streamBytes -= 1
        for limits in [fewer, shorter] {
            guard case .failure(.retryable(.tooLarge, _)) = decoded([body], from: provider, limits: limits) else {
                Issue.record("taken")
                continue
            }
        }
    }

    @Test("tool calls are numbered from 0 without gaps, however a vendor tells them apart")
    func toolCalls() {
        func numbers(_ pieces: [(Int?, String?)]) -> [Int] {
            var numbers = ToolCallNumbers()
            return pieces.map { numbers.number(index: $0.0, id: $0.1) }
        }
        #expect(numbers([(0, "a"), (0, nil), (1, "b"), (1, ""), (0, nil)]) == [0, 0, 1, 1, 0])
        #expect(numbers([(1, "a"), (1, nil), (2, "b")]) == [0, 0, 1], "counted from 1")
        #expect(numbers([(0, "a"), (0, "b"), (0, "b"), (0, nil)]) == [0, 1, 1, 1], "always 0")
        #expect(numbers([(nil, "a"), (nil, nil), (nil, "b"), (nil, nil)]) == [0, 0, 1, 1], "without an index")
    }

    @Test("a stream that is cut anywhere before the model has finished is lost, and whole after that")
    func cut() throws {
        for name in ["cerebras", "gemini", "cohere", "anthropic", "ollama"] {
            let provider = try shipped(name)
            let section = try #require(try ConformanceTests.file(name).sections.first { $0.title == "stream" })
            let body = Array(section.given.joined(separator: "\n").utf8)
            let whole = try completion(decoded([body], from: provider).get())
            var lost = 0
            for end in stride(from: 0, to: body.count, by: 3) {
                switch decoded([Array(body[..<end])], from: provider) {
                case .success(let events):
                    let read = completion(events)
                    #expect(read.text == whole.text && read.toolCalls == whole.toolCalls, "\(name), cut at \(end)")
                case .failure(.retryable(.connectionLost, _)): lost += 1
                case .failure(let failure): Issue.record("\(name), cut at \(end): \(failure)")
                }
            }
            #expect(lost > body.count / 6, "\(name)")
        }
    }

    @Test("what comes after the end changes nothing")
    func afterEnd() throws {
        var decoder = ChatStreamDecoder(try provider(.openAIChat), limits: ProviderLimits())
        let body = #"data: {"choices":[{"delta":{"content":"a"},"finish_reason":"stop"}]}"# + "\n\ndata: [DONE]\n\n"
        #expect(try decoder.receive(Array((body + "data: {\n\n").utf8)) == [.model("m"), .text("a"), .finish(.stop)])
        #expect(decoder.isComplete)
        #expect(try decoder.receive(Array("data: {\n\n".utf8)).isEmpty)
        #expect(try decoder.end().isEmpty)
    }

    @Test("messages that differ in their text alone are read as each would be by itself", arguments: Dialect.allCases)
    func repeated(dialect: Dialect) throws {
        let provider = try provider(dialect)
        let texts = [
            "Hello", " world", "Hello", "", "\"", "a\\b", "ä👋", "\n", "content", "x", "m", "assistant", "text", "end",
        ]
        let bodies = texts.map { text in
            let quoted = String(decoding: JSONValue.string(text).written(), as: UTF8.self)
            let message =
                switch dialect {
                case .openAIChat: #"{"model":"x","choices":[{"delta":{"role":"assistant","content":\#(quoted)}}]}"#
                case .geminiContent: #"{"candidates":[{"content":{"parts":[{"text":\#(quoted)}],"role":"model"}}]}"#
                case .cohereChat: #"{"type":"content-delta","delta":{"message":{"content":{"text":\#(quoted)}}}}"#
                case .anthropicMessages:
                    #"{"type":"content_block_delta","delta":{"type":"text_delta","text":\#(quoted)}}"#
                case .openAIResponses: #"{"type":"response.output_text.delta","delta":\#(quoted)}"#
                case .ollamaChat: #"{"model":"x","message":{"role":"assistant","content":\#(quoted)},"done":false}"#
                }
            return dialect == .ollamaChat ? message + "\n" : "data: \(message)\n\n"
        }
        var decoder = ChatStreamDecoder(provider, limits: ProviderLimits())
        let events = try bodies.flatMap { try decoder.receive(Array($0.utf8)) }
        let alone = try bodies.flatMap { body in
            var decoder = ChatStreamDecoder(provider, limits: ProviderLimits())
            return try decoder.receive(Array(body.utf8)).filter { if case .text = $0 { true } else { false } }
        }
        #expect(Array(events.dropFirst()) == alone && completion(events).text == texts.joined())
    }

    @Test("damaged streams and answers end in events or a failure, never the process", arguments: Dialect.allCases)
    func fuzz(dialect: Dialect) throws {
        let provider = try provider(dialect)
        let names = catalogue.filter { $0.dialect == dialect.rawValue }.compactMap(\.id)
        var random = SeededGenerator(seed: 4)
        var read = 0
        let sections = try names.flatMap { try ConformanceTests.file($0).sections }.filter {
            !$0.title.hasPrefix("request")
        }
        var bodies = sections.map { Array($0.given.joined(separator: "\n").utf8) }
        for seed in 0..<5 as Range<UInt64> {
            var sample = ResponseSample(seed: seed)
            bodies += [sample.whole(dialect).written(), sample.stream(dialect).flatMap(\.utf8)]
        }
        for body in bodies {
            for _ in 0..<60 {
                var damaged = body
                for _ in 0...Int.random(in: 0..<4, using: &random) { damage(&damaged, &random) }
                if case .success = decoded([damaged], from: provider) { read += 1 }
                let json = JSONValue.read(damaged)
                _ = json.flatMap { dialect.wire.completion($0) }
                if dialect != .anthropicMessages { _ = json.flatMap { dialect.wire.embeddings($0) } }
            }
        }
        #expect(read > 20, "some damage does no harm, or nothing was tried")
    }

    private func damage(_ bytes: inout [UInt8], _ random: inout SeededGenerator) {
        guard !bytes.isEmpty else { return }
        let place = Int.random(in: bytes.indices, using: &random)
        switch Int.random(in: 0..<4, using: &random) {
        case 0: bytes[place] ^= 1 << UInt8.random(in: 0..<8, using: &random)
        case 1: bytes.removeSubrange(place..<min(bytes.count, place + Int.random(in: 1..<40, using: &random)))
        case 2: bytes.insert(contentsOf: bytes[place..<min(bytes.count, place + 30)], at: place)
        default: bytes.insert(UInt8.random(in: 0...255, using: &random), at: place)
        }
    }
}
