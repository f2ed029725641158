import FoundationEssentials
import JSON
import Testing

@testable import Providers

/// These tests compute for seconds, which on the concurrency pool would make other tests' requests time out.
@MainActor
@Suite("A stream adds up to the whole response")
struct StreamEquivalenceTests {
    @Test("for random responses, split anywhere", arguments: Dialect.allCases)
    func equivalence(dialect: Dialect) throws {
        let provider = try provider(dialect)
        for seed in 0..<300 as Range<UInt64> {
            var sample = ResponseSample(seed: seed)
            let whole = try ProviderCall.completion(
                try reply(200, [], text(sample.whole(dialect).written())), from: provider, key: nil,
                limits: ProviderLimits(), now: Date()
            ).result.get()
            let body = sample.stream(dialect).flatMap(\.utf8)
            let streamed = completion(try decoded(sample.split(body), from: provider).get())
            for (form, result) in [("whole", whole), ("stream", streamed)] {
                let context: Comment = "\(form), seed \(seed)"
                #expect(result.text == sample.text && result.reasoning ?? "" == sample.reasoning, context)
                #expect(result.toolCalls.map(\.name) == sample.calls.map(\.name), context)
                #expect(result.toolCalls.map(\.arguments) == sample.calls.map { text($0.input.written()) }, context)
                #expect(Set(result.toolCalls.map(\.id)).count == sample.calls.count, context)
                #expect(result.finish == sample.finish && result.usage?.input == 11, context)
                #expect(result.usage?.output == 7, context)
            }
        }
    }

    @Test("a stream that is cut before its finish reason is a failure", arguments: Dialect.allCases)
    func interruption(dialect: Dialect) throws {
        let provider = try provider(dialect)
        for seed in 0..<100 as Range<UInt64> {
            var sample = ResponseSample(seed: seed)
            let messages = sample.stream(dialect)
            let body = messages.dropLast().flatMap(\.utf8)
            let cut = Array(body.prefix(.random(in: 0...body.count, using: &sample.random)))
            #expect(throws: ProviderFailure.self, "seed \(seed)") { try decoded([cut], from: provider).get() }
        }
    }

    @Test("emulated stop sequences cut both at the same place", arguments: Dialect.allCases)
    func stops(dialect: Dialect) throws {
        let provider = try provider(dialect)
        for seed in 0..<100 as Range<UInt64> {
            var sample = ResponseSample(seed: seed)
            var decoder = ChatStreamDecoder(provider, mayBeEmpty: .stop, stops: ["ab"], limits: ProviderLimits())
            var events: [ChatEvent] = []
            let body = sample.stream(dialect).flatMap(\.utf8)
            for piece in sample.split(body) where !decoder.isComplete { events += try decoder.receive(piece) }
            let streamed = completion(events + (try decoder.end()))
            let parts = sample.text.split(separator: "ab", omittingEmptySubsequences: false)
            #expect(streamed.usage?.output == 7 && streamed.text == String(parts[0]), "seed \(seed)")
            #expect(streamed.finish == (parts.count > 1 ? .stop : sample.finish), "seed \(seed)")
            #expect(completion([.text(sample.text)]).cut(at: ["ab"]).text == streamed.text, "seed \(seed)")
        }
    }
}
