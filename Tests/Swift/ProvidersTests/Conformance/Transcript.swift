import Egress
import FoundationEssentials
import JSON

@testable import Providers

/// What goes out and what was read, as lines of a conformance file.
enum Transcript {
    /// The body with a line for each field, and for each element of one that is a list of objects.
    static func lines(_ request: EgressRequest) throws -> [String] {
        let body = try JSONDecoder().decode([String: JSONValue].self, from: Data(request.body))
        let fields = body.sorted { $0.key < $1.key }.map { name, value in
            guard let elements = value.arrayValue, case .object? = elements.first else {
                return "  \(name): \(text(value))"
            }
            return "  \(name):\n" + elements.map { "    \(text($0))" }.joined(separator: "\n")
        }
        return ["\(request.method.rawValue) \(request.url.text)"] + request.headers.map { "\($0.name): \($0.value)" }
            + fields.joined(separator: "\n").split(separator: "\n").map(String.init)
    }

    private static func text(_ value: JSONValue) -> String { String(decoding: value.written(), as: UTF8.self) }

    static func lines(_ result: Result<ChatCompletion, ProviderFailure>) -> [String] {
        switch result {
        case .failure(let failure): [line(failure)]
        case .success(let completion):
            ["model \(completion.model)"] + (completion.reasoning.map { ["reasoning \($0.debugDescription)"] } ?? [])
                + (completion.text.isEmpty ? [] : ["text \(completion.text.debugDescription)"])
                + (completion.refusal.map { ["refusal \($0.debugDescription)"] } ?? [])
                + completion.toolCalls.map { "call \($0.id) \($0.name) \($0.arguments)" }
                + ["finish \(completion.finish)"] + (completion.usage.map { [line($0)] } ?? [])
        }
    }

    static func lines(_ result: Result<Embeddings, ProviderFailure>) -> [String] {
        switch result {
        case .failure(let failure): [line(failure)]
        case .success(let embeddings):
            ["model \(embeddings.model)"] + embeddings.vectors.map { "\($0)" }
                + (embeddings.usage.map { [line($0)] } ?? [])
        }
    }

    static func line(_ failure: ProviderFailure) -> String {
        if case .limited(_, let wait?, _) = failure { return "\(failure.kind) for \(wait): \(failure.detail)" }
        return "\(failure.kind): \(failure.detail)"
    }

    private static func line(_ usage: TokenUsage) -> String {
        let cached = usage.cachedInput.map { " (\($0) cached)" } ?? ""
        let reasoning = usage.reasoning.map { " (\($0) reasoning)" } ?? ""
        return "usage \(usage.input) in\(cached), \(usage.output) out\(reasoning)"
    }
}

/// Everything that a decoder makes of a body that comes in these pieces.
func decoded(_ pieces: [[UInt8]], from provider: ProviderConfiguration, limits: ProviderLimits = ProviderLimits())
    -> Result<[ChatEvent], ProviderFailure>
{
    var decoder = ChatStreamDecoder(provider, limits: limits)
    var events: [ChatEvent] = []
    do throws(ProviderFailure) {
        for piece in pieces where !decoder.isComplete { events += try decoder.receive(piece) }
        events += try decoder.end()
        return .success(events)
    } catch {
        return .failure(error)
    }
}

/// The answer that the events make.
func completion(_ events: [ChatEvent]) -> ChatCompletion {
    var completion = ChatCompletion()
    for event in events { completion.append(event) }
    return completion
}
