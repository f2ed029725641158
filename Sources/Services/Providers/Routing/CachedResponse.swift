import FoundationEssentials
import Telemetry

/// A response in the cache. Nodes of different versions read each other's entries, and one that fails to decode is a miss.
struct CachedResponse: Sendable, Hashable {
    var completion: ChatCompletion
    var provider: ProviderID
    var changes: RequestChanges
    var created: WallTime
}

extension CachedResponse {
    private struct Stored: Codable {
        struct Call: Codable { var id, name, arguments: String }
        struct Usage: Codable {
            var input, output: Int
            var cachedInput, reasoning, cacheWrite, longCacheWrite: Int?
        }
        enum Finish: Codable {
            case stop, length, contentFilter, toolCalls
            case other(reason: String)
        }

        var text, model: String
        var reasoning, refusal: String?
        var toolCalls: [Call]
        var finish: Finish
        var usage: Usage?
        var provider: ProviderID
        var dropped: [String]
        var isRedacted: Bool
        var original: String?
        var createdMicroseconds: Int64
    }

    init?(_ bytes: [UInt8]) {
        guard let stored = try? JSONDecoder().decode(Stored.self, from: Data(bytes)) else { return nil }
        let finish: FinishReason =
            switch stored.finish {
            case .stop: .stop
            case .length: .length
            case .contentFilter: .contentFilter
            case .toolCalls: .toolCalls
            case .other(let reason): .other(reason)
            }
        completion = ChatCompletion(
            text: stored.text, reasoning: stored.reasoning,
            toolCalls: stored.toolCalls.map { ToolCall(id: $0.id, name: $0.name, arguments: $0.arguments) },
            model: stored.model, finish: finish,
            usage: stored.usage.map {
                TokenUsage(
                    input: $0.input, output: $0.output, cachedInput: $0.cachedInput, reasoning: $0.reasoning,
                    cacheWrite: $0.cacheWrite, longCacheWrite: $0.longCacheWrite)
            })
        completion.refusal = stored.refusal
        completion.original = stored.original.map { Array($0.utf8) }
        provider = stored.provider
        changes = RequestChanges(
            dropped: stored.dropped, isRedacted: stored.isRedacted, isForwarded: stored.original != nil)
        created = WallTime(microsecondsSince1970: stored.createdMicroseconds)
    }

    func encoded() -> [UInt8]? {
        let finish: Stored.Finish =
            switch completion.finish {
            case .stop: .stop
            case .length: .length
            case .contentFilter: .contentFilter
            case .toolCalls: .toolCalls
            case .other(let reason): .other(reason: reason)
            }
        let stored = Stored(
            text: completion.text, model: completion.model, reasoning: completion.reasoning,
            refusal: completion.refusal,
            toolCalls: completion.toolCalls.map { Stored.Call(id: $0.id, name: $0.name, arguments: $0.arguments) },
            finish: finish,
            usage: completion.usage.map {
                Stored.Usage(
                    input: $0.input, output: $0.output, cachedInput: $0.cachedInput, reasoning: $0.reasoning,
                    cacheWrite: $0.cacheWrite, longCacheWrite: $0.longCacheWrite)
            }, provider: provider, dropped: changes.dropped, isRedacted: changes.isRedacted,
            original: completion.original.map { String(decoding: $0, as: UTF8.self) },
            createdMicroseconds: created.microsecondsSince1970)
        return (try? JSONEncoder().encode(stored)).map(Array.init)
    }
}
