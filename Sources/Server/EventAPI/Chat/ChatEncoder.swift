import APICore
import JSON

/// One step from what a client has of a reply towards its current form.
enum ReplyChange {
    enum TextKind: String {
        case text, reasoning
    }

    /// The client must drop all parts, which have these IDs.
    case reset(sent: [String])
    case textStarted(TextKind, id: String)
    case textAdded(TextKind, id: String, String)
    case textEnded(TextKind, id: String)
    case source(id: String, TypedItem.Source)
    /// New, or in place of the part with the same ID.
    case namedData(id: String, TypedItem.NamedData)
    case toolCalled(id: String, Reply.Tool)
    /// The tool is no longer running.
    case toolChanged(id: String, Reply.Tool)
    case data(JSONValue)
    case file(LinkedFile)

    /// Splits a long text between its Unicode scalars, so that only one piece at a time needs to be encoded.
    var pieces: [ReplyChange] {
        guard case .textAdded(let kind, let id, let text) = self, text.utf8.count > ReaderMemory.pieceBytes else {
            return [self]
        }
        var pieces: [ReplyChange] = []
        var rest = text.utf8[...]
        while !rest.isEmpty {
            var end = rest.prefix(ReaderMemory.pieceBytes).endIndex
            while end < rest.endIndex, UTF8.isContinuation(rest[end]) { end = rest.index(after: end) }
            pieces.append(.textAdded(kind, id: id, String(decoding: rest[..<end], as: UTF8.self)))
            rest = rest[end...]
        }
        return pieces
    }
}

/// The events of a chat protocol. Every response carries its reply from the start.
protocol ChatEncoder: Sendable {
    /// A label of a metric.
    static var name: String { get }
    /// Follows the last event.
    static var trailer: [UInt8] { get }
    static func messages(of exchange: Exchange) -> [JSONValue]

    func start(_ reply: Reply) -> [JSONValue]
    func events(for change: ReplyChange, in reply: Reply) -> [JSONValue]
    /// A reply that is still running must end as an error, so that the client does not take it for complete.
    func end(_ reply: Reply) -> [JSONValue]
}

/// Remembers how much of a reply one client has.
struct ReplyProgress {
    private struct OpenText {
        let kind: ReplyChange.TextKind
        let index: Int
        var sentBytes = 0
    }

    private var edition = 0
    /// The ID of each part that was sent.
    private var sent: [String] = []
    private var replacementCount = 0
    private var openText: OpenText?
    private var runningTools: [Int] = []

    mutating func advance(to reply: Reply) -> [ReplyChange] {
        var changes: [ReplyChange] = []
        if reply.edition != edition {
            if !sent.isEmpty { changes = closeText() + [.reset(sent: sent)] }
            self = ReplyProgress()
            edition = reply.edition
        }
        changes += continueText(of: reply) + finishTools(of: reply) + replaceData(of: reply)
        for index in sent.count..<reply.parts.count {
            changes += closeText()
            let id = reply.id(ofPart: index)
            sent.append(id)
            switch reply.parts[index] {
            case .text, .reasoning:
                let kind: ReplyChange.TextKind = reply.parts[index].isText ? .text : .reasoning
                openText = OpenText(kind: kind, index: index)
                changes += [.textStarted(kind, id: id)] + continueText(of: reply)
            case .source(_, let source): changes.append(.source(id: id, source))
            case .namedData(_, let data): changes.append(.namedData(id: id, data))
            case .tool(let tool):
                runningTools.append(index)
                changes += [.toolCalled(id: id, tool)] + finishTools(of: reply)
            case .data(let value): changes.append(.data(value))
            case .file(let file): changes.append(.file(file))
            }
        }
        return reply.status == .running ? changes : changes + closeText()
    }

    private mutating func continueText(of reply: Reply) -> [ReplyChange] {
        guard let open = openText, let text = reply.parts[open.index].streamedText, text.utf8.count > open.sentBytes
        else { return [] }
        openText?.sentBytes = text.utf8.count
        let added = String(decoding: text.utf8.dropFirst(open.sentBytes), as: UTF8.self)
        return [.textAdded(open.kind, id: sent[open.index], added)]
    }

    private mutating func closeText() -> [ReplyChange] {
        guard let open = openText.take() else { return [] }
        return [.textEnded(open.kind, id: sent[open.index])]
    }

    /// Only the newest value of each part that the client has.
    private mutating func replaceData(of reply: Reply) -> [ReplyChange] {
        let places = Set(reply.replacements[replacementCount...]).filter(sent.indices.contains)
        replacementCount = reply.replacements.count
        return places.sorted().compactMap { index in
            guard case .namedData(let id, let data) = reply.parts[index] else { return nil }
            return .namedData(id: id, data)
        }
    }

    private mutating func finishTools(of reply: Reply) -> [ReplyChange] {
        let changes = runningTools.compactMap { index -> ReplyChange? in
            guard let tool = reply.parts[index].tool, !tool.isRunning else { return nil }
            return .toolChanged(id: reply.id(ofPart: index), tool)
        }
        runningTools.removeAll { reply.parts[$0].tool?.isRunning != true }
        return changes
    }
}
