import APICore
import JSON

/// One step from what a client has of a reply towards its current form.
enum ReplyChange {
    /// The client must drop all parts.
    case reset
    case textStarted(id: String)
    case textAdded(id: String, String)
    case textEnded(id: String)
    case toolCalled(id: String, Reply.Tool)
    /// The tool is no longer running.
    case toolChanged(id: String, Reply.Tool)
    case data(JSONValue)
    case file(LinkedFile)

    /// Splits a long text between its Unicode scalars, so that only one piece at a time needs to be encoded.
    var pieces: [ReplyChange] {
        guard case .textAdded(let id, let text) = self, text.utf8.count > ReaderMemory.pieceBytes else { return [self] }
        var pieces: [ReplyChange] = []
        var rest = text.utf8[...]
        while !rest.isEmpty {
            var end = rest.prefix(ReaderMemory.pieceBytes).endIndex
            while end < rest.endIndex, UTF8.isContinuation(rest[end]) { end = rest.index(after: end) }
            pieces.append(.textAdded(id: id, String(decoding: rest[..<end], as: UTF8.self)))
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
    private var edition = 0
    private var partCount = 0
    private var openText: (index: Int, bytes: Int)?
    private var runningTools: [Int] = []

    mutating func advance(to reply: Reply) -> [ReplyChange] {
        var changes: [ReplyChange] = []
        if reply.edition != edition {
            if partCount > 0 { changes = closeText(of: reply) + [.reset] }
            self = ReplyProgress()
            edition = reply.edition
        }
        changes += continueText(of: reply) + finishTools(of: reply)
        for index in partCount..<reply.parts.count {
            changes += closeText(of: reply)
            let id = reply.id(ofPart: index)
            switch reply.parts[index] {
            case .text:
                openText = (index, 0)
                changes += [.textStarted(id: id)] + continueText(of: reply)
            case .tool(let tool):
                runningTools.append(index)
                changes += [.toolCalled(id: id, tool)] + finishTools(of: reply)
            case .data(let value): changes.append(.data(value))
            case .file(let file): changes.append(.file(file))
            }
        }
        partCount = reply.parts.count
        return reply.status == .running ? changes : changes + closeText(of: reply)
    }

    private mutating func continueText(of reply: Reply) -> [ReplyChange] {
        guard let (index, bytes) = openText, case .text(let text) = reply.parts[index], text.utf8.count > bytes else {
            return []
        }
        openText = (index, text.utf8.count)
        return [.textAdded(id: reply.id(ofPart: index), String(decoding: text.utf8.dropFirst(bytes), as: UTF8.self))]
    }

    private mutating func closeText(of reply: Reply) -> [ReplyChange] {
        openText.take().map { [.textEnded(id: reply.id(ofPart: $0.index))] } ?? []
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
