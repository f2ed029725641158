import ClusterState
import JSON
import Storage
import SwiftProtobuf

/// An open request that the holder of a token may decide.
struct PublicApproval: Sendable {
    let request: String
    let subject: String
    let details: JSONValue

    /// The adapters put a tool's name and arguments into the details. Other requests appear as the tool `approval`.
    var call: (name: String, arguments: JSONValue) {
        if let name = details["tool"]?.stringValue, let arguments = details["arguments"] { return (name, arguments) }
        return ("approval", ["subject": .string(subject), "details": details])
    }
}

/// What the public sees of a turn's reply. Both chat protocols encode this.
struct Reply: Sendable {
    struct Tool: Sendable {
        enum State: Sendable {
            case running
            case finished(JSONValue)
            case failed
            case awaiting(PublicApproval)
        }

        let name: String
        let arguments: JSONValue
        var state: State

        var isRunning: Bool { if case .running = state { true } else { false } }
    }

    enum Part: Sendable {
        case text(String)
        case reasoning(id: String, String)
        case source(id: String, TypedItem.Source)
        case namedData(id: String, TypedItem.NamedData)
        case tool(Tool)
        case data(JSONValue)
        case file(LinkedFile)

        var isText: Bool { if case .text = self { true } else { false } }
        /// The text of a part that grows.
        var streamedText: String? {
            switch self {
            case .text(let text), .reasoning(_, let text): text
            case .source, .namedData, .tool, .data, .file: nil
            }
        }
        /// An ID that does not depend on the part's place. An AG-UI client keeps such parts when the reply is taken
        /// back, so they must have the same ID when it is sent again.
        var stableID: String? {
            switch self {
            case .reasoning(let id, _), .source(let id, _), .namedData(let id, _): id
            case .text, .tool, .data, .file: nil
            }
        }
        var tool: Tool? { if case .tool(let tool) = self { tool } else { nil } }
    }

    /// The raw values are sent to clients.
    enum Status: String, Sendable {
        case running, completed, failed, cancelled
        /// The rejection of an approval has ended the turn.
        case rejected
        case waitingApproval = "waiting_approval"
    }

    private static let mostFiles = 1_000
    static let failure = "The reply failed."
    static let toolFailure = "The tool call did not finish."
    static let interruption = "The connection ended before the reply. Reconnect to get the rest."

    let taskID: String
    /// The task that the IDs of the message and its parts name.
    let name: String
    /// The task that the stable IDs name, so that a retry's parts replace those of the turn that it repeats.
    private let firstTry: String
    /// The client needs the messages again, because other turns have changed.
    var needsReload = false
    private(set) var parts: [Part] = []
    private(set) var status = Status.running
    /// Changes when something is taken back. Otherwise parts are added, the last text grows, tools finish, and named
    /// data is replaced.
    private(set) var edition = 0
    /// The place in `parts` of each replacement of named data in this edition.
    private(set) var replacements: [Int] = []
    private(set) var cursor = StreamCursor()
    private(set) var byteCount = 0
    private var entries: [StreamEntry] = []
    private var isTruncated = false
    /// Their places in `parts`, by the ID that the agent has given them.
    private var runningTools: [String: Int] = [:]
    /// The places in `parts` of the named data, by `Part.stableID`.
    private var dataPlaces: [String: Int] = [:]
    /// How many parts of each kind have a numbered ID.
    private var partCounts: [String: Int] = [:]
    /// The files that it names, each once.
    private(set) var files: [FileReference] = []
    private let links: FileLinks

    init(taskID: String, name: String? = nil, firstTry: String? = nil, links: FileLinks) {
        self.taskID = taskID
        self.name = name ?? taskID
        self.firstTry = name ?? firstTry ?? taskID
        self.links = links
    }

    var hasText: Bool { parts.contains(where: \.isText) }
    /// An estimate: the entries, their values, the same values in the parts, and a copy while they are sent.
    var memoryBytes: Int { 3 * byteCount + entries.count * MemoryLayout<StreamEntry>.stride }
    var hasFinished: Bool { status != .running && status != .waitingApproval }
    var hasRunningTools: Bool { !runningTools.isEmpty }

    func id(ofPart index: Int) -> String { parts[index].stableID ?? ChatID(task: name, detail: String(index)).text }
    func id(of approval: PublicApproval) -> String { ChatID(task: taskID, detail: approval.request).text }
    private func stableID(_ detail: String) -> String { ChatID(task: firstTry, detail: detail).text }

    mutating func add(_ page: StreamPage) {
        cursor = page.cursor
        var hasLostEntries = page.reset != nil
        if hasLostEntries {
            entries = []
            isTruncated = page.reset == .truncated
        }
        for entry in page.entries {
            if let value = entry.value {
                entries.append(entry)
                byteCount += value.count
                if !hasLostEntries { add(item: value) }
            } else {
                let count = entries.count
                entries.removeAll { $0.part == entry.part }
                if entries.count < count { hasLostEntries = true }
            }
        }
        guard hasLostEntries else { return }
        edition += 1
        parts = isTruncated ? [.text("…")] : []
        runningTools = [:]
        dataPlaces = [:]
        partCounts = [:]
        replacements = []
        files = []
        for value in entries.compactMap(\.value) { add(item: value) }
    }

    private mutating func add(item json: ArraySlice<UInt8>) {
        guard let item = JSONValue.read(Array(json)) else { return }
        if let typed = TypedItem(item) { return add(typed) }
        switch ToolItem(item) {
        case .call(let id, let name, let arguments):
            runningTools[id] = parts.count
            parts.append(.tool(Tool(name: name, arguments: arguments ?? [:], state: .running)))
        case .result(let id, let value, let hasFailed):
            guard let index = runningTools.removeValue(forKey: id) else { return }
            finishTool(at: index, as: hasFailed ? .failed : .finished(value ?? .null))
            addFiles(in: value ?? .null)
        case nil: add(value: item)
        }
    }

    private mutating func add(_ item: TypedItem) {
        switch item {
        case .reasoning(let piece):
            guard !piece.isEmpty else { return }
            guard case .reasoning(let id, var text)? = parts.last else {
                let id = nextID(of: ChatID.reasoning)
                return parts.append(.reasoning(id: id, piece))
            }
            parts.removeLast()
            text += piece
            parts.append(.reasoning(id: id, text))
        case .source(let source):
            let id = nextID(of: "source")
            parts.append(.source(id: id, source))
        case .data(let data):
            let partID = data.id.map { stableID("data:\(data.name):\($0)") } ?? nextID(of: "data")
            if let index = dataPlaces[partID] {
                parts[index] = .namedData(id: partID, data)
                replacements.append(index)
            } else {
                dataPlaces[partID] = parts.count
                parts.append(.namedData(id: partID, data))
            }
            addFiles(in: data.value)
        }
    }

    private mutating func nextID(of kind: String) -> String {
        let number = partCounts[kind, default: 0]
        partCounts[kind] = number + 1
        return stableID("\(kind):\(number)")
    }

    private mutating func add(value: JSONValue) {
        guard let piece = value.stringValue else {
            if FileReference(value) == nil { parts.append(.data(value)) }
            return addFiles(in: value)
        }
        guard !piece.isEmpty else { return }
        guard case .text(var text)? = parts.last else { return parts.append(.text(piece)) }
        // Without the array's reference, the text grows in place.
        parts.removeLast()
        text += piece
        parts.append(.text(text))
    }

    /// The arguments of a tool are a model's output, so a file that they name is not added.
    private mutating func addFiles(in value: JSONValue) {
        for file in FileReference.all(in: value).prefix(Self.mostFiles - files.count)
        where !files.contains(where: { $0.id == file.id }) {
            files.append(file)
            parts.append(.file(links.link(to: file)))
        }
    }

    private mutating func finishTool(at index: Int, as state: Tool.State) {
        guard var tool = parts[index].tool, tool.isRunning else { return }
        tool.state = state
        parts[index] = .tool(tool)
    }

    /// Leaves out unfinished tools, because the AI SDK sends no decision while it waits for one.
    mutating func pause(for approvals: [PublicApproval]) {
        let count = parts.count
        parts.removeAll { $0.tool?.isRunning == true }
        if parts.count < count {
            edition += 1
            replacements = []
        }
        parts += approvals.map { .tool(Tool(name: $0.call.name, arguments: $0.call.arguments, state: .awaiting($0))) }
        status = .waitingApproval
    }

    mutating func finish(with outcome: TurnOutcome) {
        for index in parts.indices { finishTool(at: index, as: .failed) }
        if let result = outcome.result, hasText {
            // An agent that streams its text usually returns it too.
            addFiles(in: FileReference.all(in: result).json)
        } else if let result = outcome.result, let value = JSONValue.read(result), value != .null {
            byteCount += result.count
            add(value: value)
        }
        let failure: Status = outcome.isRejected ? .rejected : .failed
        status = outcome.status == .completed ? .completed : outcome.status == .cancelled ? .cancelled : failure
    }
}

/// What the public may know of how a turn stands.
struct TurnOutcome: Sendable {
    var status: TaskStatus
    /// The JSON that the agent of a completed turn has returned.
    var result: [UInt8]?
    var isRejected = false
    /// The turn that has handled this turn's message, once both have completed.
    var taker: String?
}

/// The reply of a public turn, with the messages that it answers.
struct Exchange: Sendable {
    struct Message: Sendable {
        let id: String
        let text: String
        let files: [LinkedFile]
        let sender: String
    }

    /// The turn's own message, and then those that steer it.
    let messages: [Message]
    let reply: Reply
}

/// `TASK` or `TASK:DETAIL`: the ID of a message, a part or an approval. A client returns it, and so names the turn.
struct ChatID: Sendable {
    static let message = "message"
    static let reasoning = "reasoning"

    let task: String
    let detail: String

    var text: String { "\(task):\(detail)" }
    var isOfReasoning: Bool { detail.hasPrefix("\(Self.reasoning):") }
}

extension ChatID {
    /// Nil for an ID that the client has created.
    init?(_ text: String?) {
        guard let text, text.hasPrefix("task_") else { return nil }
        let task = text.utf8.prefix { $0 != UInt8(ascii: ":") }
        self.init(
            task: String(decoding: task, as: UTF8.self),
            detail: String(decoding: text.utf8.dropFirst(task.count + 1), as: UTF8.self))
    }
}
