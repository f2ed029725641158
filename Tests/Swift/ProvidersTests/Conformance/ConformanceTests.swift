import Egress
import FoundationEssentials
import Testing
import Yams

@testable import Providers

/// `Conformance/Files`: one for each provider of the shipped catalogue.
/// These tests compute for seconds, which on the concurrency pool would make other tests' requests time out.
@MainActor
@Suite("Conformance with each vendor")
struct ConformanceTests {
    static let folder = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Files")
    static let rewrites = ProcessInfo.processInfo.environment["AMAS_REWRITE"] == "1"
    nonisolated static let names = catalogue.compactMap(\.id)

    static func file(_ name: String) throws -> ConformanceFile {
        let data = try Data(contentsOf: folder.appending(path: "\(name).txt"))
        return ConformanceFile(String(decoding: data, as: UTF8.self))
    }

    @Test("what is sent is the vendor's documented form", arguments: names)
    func requests(name: String) throws {
        let provider = try shipped(name)
        var file = try Self.file(name)
        var chats = [("a question", SampleRequests.question, false), ("tools, streamed", SampleRequests.tools, true)]
        chats += [("a JSON object", SampleRequests.json, false), ("a schema", SampleRequests.structured, false)]
        var requests = try chats.map { title, chat, isStream in
            let call = try ProviderCall.chat(
                chat, to: provider, key: provider.keys.first, isStream: isStream, deadlines: provider.deadlines,
                limits: ProviderLimits())
            return ("request: \(title)", try Transcript.lines(call))
        }
        if provider.embeddingModel != nil {
            let call = try ProviderCall.embeddings(
                SampleRequests.vectors, to: provider, key: provider.keys.first, deadlines: provider.deadlines,
                limits: ProviderLimits())
            requests.append(("request: vectors", try Transcript.lines(call)))
        }
        if Self.rewrites {
            file.sections.removeAll { $0.title.hasPrefix("request: ") }
            file.sections.insert(
                contentsOf: requests.map { .init(title: $0.0, given: $0.1, expected: [], line: 0) }, at: 0)
            try Data(file.text.utf8).write(to: Self.folder.appending(path: "\(name).txt"), options: .atomic)
        }
        for (title, lines) in requests {
            let known = file.sections.first { $0.title == title }?.given
            #expect(
                known == lines, "\(name), \(title); if it is right: AMAS_REWRITE=1 ./cluster/swift test --filter ConformanceTests"
            )
        }
    }

    @Test("what the vendor answers, streams and refuses is read as what it means", arguments: names)
    func answers(name: String) throws {
        let provider = try shipped(name)
        let sections = try Self.file(name).sections.filter { !$0.title.hasPrefix("request: ") }
        for kind in ["answer", "stream", "error"] {
            #expect(sections.contains { $0.title.hasPrefix(kind) }, "\(name) shows no \(kind)")
        }
        for section in sections {
            let read = try read(section, from: provider)
            #expect(read == section.expected, "\(name).txt:\(section.line)")
        }
    }

    private func read(_ section: ConformanceFile.Section, from provider: ProviderConfiguration) throws -> [String] {
        let limits = ProviderLimits()
        let now = Date(timeIntervalSince1970: 1_790_000_000)
        let key = provider.keys.first
        let body = section.given.joined(separator: "\n")
        let title = section.title.split(separator: " ")
        switch title[0] {
        case "answer":
            let answer = ProviderCall.completion(
                try reply(200, [], body), from: provider, key: key, limits: limits, now: now)
            return Transcript.lines(answer.result)
        case "vectors":
            let answer = ProviderCall.embeddings(
                try reply(200, [], body), of: 2, from: provider, key: key, limits: limits, now: now)
            return Transcript.lines(answer.result)
        case "stream":
            let events = decoded([Array(body.utf8)], from: provider)
            try expectSameInAnyPieces(Array(body.utf8), events, from: provider)
            return Transcript.lines(events.map(completion))
        case "error":
            let hasHead = section.given.first?.first?.isLetter == true
            let head = hasHead ? section.given.prefix { !$0.isEmpty } : []
            let fields = head.map { $0.split(separator: ":", maxSplits: 1) }.map {
                HTTPHeader(String($0[0]), String($0[1].drop { $0 == " " }))
            }
            let text = section.given.dropFirst(hasHead ? head.count + 1 : 0).joined(separator: "\n")
            let status = try #require(Int(title[1]))
            let answer = ProviderCall.completion(
                try reply(status, fields, text), from: provider, key: key, limits: limits, now: now)
            return Transcript.lines(answer.result)
        default: return ["\(section.title) is no kind of section"]
        }
    }

    /// The messages are the same wherever the body is cut in two, and the events when it comes in single bytes.
    private func expectSameInAnyPieces(
        _ body: [UInt8], _ events: Result<[ChatEvent], ProviderFailure>, from provider: ProviderConfiguration
    ) throws {
        func messages(_ pieces: ArraySlice<UInt8>...) throws -> [[UInt8]] {
            var messages = StreamMessages(provider.dialect.wire.framing, limitBytes: body.count)
            var found: [[UInt8]] = []
            for piece in pieces {
                messages.append(Array(piece))
                while let message = try messages.next() { found.append(message) }
            }
            return found + (try messages.rest().map { [$0] } ?? [])
        }
        let whole = try messages(body[...])
        for place in body.indices {
            #expect(try messages(body[..<place], body[place...]) == whole, "\(provider.id), cut at byte \(place)")
        }
        #expect(decoded(body.map { [$0] }, from: provider) == events, "\(provider.id), in single bytes")
    }
}

/// The shipped catalogue.
let catalogue: [ProviderSettings] = {
    let text = String(decoding: ProviderCatalogue.shippedFile, as: UTF8.self)
    return (try? YAMLDecoder().decode([ProviderSettings].self, from: text)) ?? []
}()

/// A provider as an operator has it who writes only its name. Every key reference gives `key-of-<name>`.
func shipped(_ name: String) throws -> ProviderConfiguration {
    let settings = ProviderSettings(id: name).filled(from: catalogue)
    let providers = try ProviderSettings.validated([settings]) { reference in
        switch reference {
        case .environment(let name), .file(let name): Secret("key-of-\(name)")
        }
    }
    return try #require(providers.first)
}
