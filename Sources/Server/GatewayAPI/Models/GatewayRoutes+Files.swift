import APICore
import APISupport
import Access
import ClusterState
import FoundationEssentials
import JSON
import Orchestration
import Providers
import Storage
import SwiftProtobuf
import Workers

/// A lease's request with the bytes of its stored files in place of their placeholders.
struct RequestFiles: Sendable {
    var body: [UInt8] = []
    var types: Set<String> = []
    /// The types of the files that follow the model's last message.
    var newTypes: Set<String> = []
    var omitsOlderFiles = false
    var referencesByBase64: [String: JSONValue] = [:]
    var memory: PromptMemory?

    func describe(in chat: inout ChatRequest) {
        chat.storedFileTypes = types
        chat.omitsOlderFiles = omitsOlderFiles
        for place in chat.messages.indices {
            let contents = chat.messages[place].parts.compactMap(\.base64)
            chat.messages[place].fileReferences = contents.compactMap { referencesByBase64[$0] }
        }
    }
}

extension GatewayRoutes {
    /// Anthropic takes 32 MB in a request, and only small images if there are more than 20. Without these limits on
    /// the files that the model has seen before, a long conversation would fail every turn.
    private static let historyBytes = 30_000_000
    private static let historyFiles = 20
    private static let storePoll = Duration.seconds(1)

    private struct Use {
        let id: String
        /// Whether it follows the model's last message.
        let isNew: Bool
    }

    /// Nil if the request names no stored file. While the file store is down, it waits as long as for a provider,
    /// because a model's client gives up after a few errors.
    /// - Parameter omittedTypes: older files of these types become notes.
    func files(in call: Call, dialect: Dialect, omitting omittedTypes: Set<String> = []) async throws(Problem)
        -> RequestFiles?
    {
        guard call.body.contains(ascii: FileBlock.encodedScheme) else { return nil }
        let deadline = ContinuousClock.now + router.settings.timeout
        while true {
            do throws(Problem) {
                return try await Problem.offLoop {
                    try await insertFiles(in: call, dialect: dialect, omitting: omittedTypes)
                }
            } catch {
                guard error.code == .storeUnavailable, .now < deadline, !Task.isCancelled else { throw error }
                try? await Task.sleep(for: Self.storePoll)
            }
        }
    }

    private func insertFiles(in call: Call, dialect: Dialect, omitting omittedTypes: Set<String>) async throws
        -> RequestFiles?
    {
        var body = JSONNode(value: .object(try promptBody(call)), range: call.body.indices)
        let field = dialect == .openAIResponses ? "input" : "messages"
        var messages = body[field]?.arrayElements ?? []
        let lastOutput = messages.lastIndex(where: Self.isModelOutput) ?? -1
        var uses: [Use] = []
        for place in messages.indices {
            FileBlock.edit(in: &messages[place]) { id, _ in uses.append(Use(id: id, isNew: place > lastOutput)) }
        }
        guard !uses.isEmpty else { return nil }

        let selection = try await select(from: uses, call, dialect: dialect, omitting: omittedTypes)
        var result = RequestFiles(memory: try PromptMemory(selection.bytes, for: call, in: context))
        var blocks: ArraySlice<JSONValue> = []
        for (use, file) in zip(uses, selection.files) {
            guard let file else {
                result.omitsOlderFiles = true
                blocks.append(FileBlock.text("[An earlier file was omitted here.]", in: dialect))
                continue
            }
            if use.isNew, !file.reference.isText { result.newTypes.insert(file.reference.mediaType) }
            blocks.append(try await block(of: file, in: dialect, &result))
        }
        for place in messages.indices {
            FileBlock.edit(in: &messages[place]) { _, block in FileBlock.replace(&block, with: blocks.removeFirst()) }
        }
        if dialect == .openAIChat { messages = FileBlock.moveFilesOutOfToolMessages(messages) }
        body.edit(field) { $0 = JSONNode(value: .array(messages), range: 0..<0) }
        result.body = body.written(from: call.body)
        return result
    }

    private static func isModelOutput(_ item: JSONNode) -> Bool {
        item["role"]?.stringValue == "assistant" || item.blockType.hasSuffix("_call")
    }

    /// Selects the newest files that fit.
    /// - Returns: the file of each use, or nil if it is omitted, and the bytes that they add.
    private func select(from uses: [Use], _ call: Call, dialect: Dialect, omitting omittedTypes: Set<String>)
        async throws -> (files: [Attachment?], bytes: Int)
    {
        guard case .lease = call.caller.credential,
            let key = LeaseToken(authorization: call.modelCredential)?.readableJob(in: cluster.state)?.task.key
        else { throw Problem(.badRequest, "a file's url works only in the model calls of a worker's task") }
        let owner = try await fileAccess.owner(of: key)
        var files = [Attachment?](repeating: nil, count: uses.count)
        var count = 0
        var total = call.body.count
        for (place, use) in uses.enumerated().reversed() {
            let (id, isNew) = (use.id, use.isNew)
            guard isNew || count < Self.historyFiles else { break }
            guard let file = try await fileAccess.file(id, of: owner, tenant: key.tenant) else {
                throw Problem(.badRequest, FileAccess.missing(id))
            }
            let reference = file.reference
            guard isNew || !omittedTypes.contains(reference.mediaType) else { continue }
            guard reference.isText || reference.isMedia(in: dialect) else {
                throw Problem(.badRequest, "no provider accepts files of type \(reference.mediaType), such as \(id)")
            }
            let bytes = (Int(reference.size) + 2) / 3 * 4
            guard isNew || total + bytes <= min(Self.historyBytes, limits.promptBytes) else { break }
            guard total + bytes <= limits.promptBytes else {
                throw Problem(
                    .tooLarge,
                    "with its files, the request exceeds \(limits.promptBytes >> 20) MiB; send fewer or smaller ones, "
                        + "or raise http.model_body_megabytes")
            }
            total += bytes
            count += 1
            files[place] = file
        }
        return (files, total - call.body.count)
    }

    private func block(of file: Attachment, in dialect: Dialect, _ result: inout RequestFiles) async throws -> JSONValue
    {
        let reference = file.reference
        var reader = try fileAccess.store().reader(of: file)
        var bytes: [UInt8] = []
        bytes.reserveCapacity(Int(reference.size))
        while let chunk = try await reader.next() { bytes += chunk }
        fileAccess.count(reference, as: "model")
        if reference.isText { return FileBlock.text(try reference.text(from: bytes), in: dialect) }
        let base64 = Data(bytes).base64EncodedString()
        result.types.insert(reference.mediaType)
        result.referencesByBase64[base64] = reference.json
        return FileBlock.block(reference, base64: base64, in: dialect)
    }
}
