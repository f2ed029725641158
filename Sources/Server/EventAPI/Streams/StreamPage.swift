import APICore
import ClusterState
import JSON

/// A reader's place in a stream: `OFFSET`, or `EPOCH.OFFSET` as a page returns it.
struct StreamCursor: Equatable, Sendable {
    static let pattern = #"^([0-9]{1,18}\.)?[0-9]{1,18}$"#
    static let expectation = "must be an offset, or the cursor of a stream's page"
    private static let digits = 18

    /// Changes when offsets start again: with a new run of the task, or a restore of the cluster.
    var epoch: UInt64?
    var offset: UInt64 = 0

    var text: String { epoch.map { "\($0).\(offset)" } ?? "\(offset)" }
}

extension StreamCursor {
    init?(_ text: String) {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        let numbers = parts.compactMap { $0.utf8.count <= Self.digits ? UInt64(digits: $0) : nil }
        guard numbers.count == parts.count, numbers.count <= 2, let offset = numbers.last else { return nil }
        self.init(epoch: numbers.count == 2 ? numbers[0] : nil, offset: offset)
    }
}

/// The next entries for a reader. A response, a server-sent event and a WebSocket message have the same form.
struct StreamPage: Sendable {
    enum Reset: String, CaseIterable, Sendable {
        /// The entries at the reader's place have been dropped.
        case truncated
        /// The reader's place is in a stream that another has replaced.
        case restarted
    }

    let taskID: String
    /// The place after the entries.
    var cursor: StreamCursor
    var entries: [StreamEntry] = []
    /// The IDs of the plan's steps.
    var steps: [String] = []
    var reset: Reset?
    var hasMore = false
    var isForToken = false
    /// The task's final status, on the last page.
    var status: TaskStatus?

    var hasNews: Bool { !entries.isEmpty || reset != nil || status != nil }

    /// - Parameter end: the offset after the stream's last entry.
    mutating func fill(from chunks: [StreamChunk], end: UInt64, status: TaskStatus) {
        if let first = chunks.first, first.firstOffset > cursor.offset { reset = .truncated }
        for chunk in chunks { entries += chunk.entries(from: cursor.offset) }
        cursor.offset = max(cursor.offset, chunks.last?.endOffset ?? 0)
        hasMore = cursor.offset < end
        if status.isTerminal, !hasMore { self.status = status }
    }

    /// Moves to the start if the reader comes from another epoch.
    mutating func enter(run: UInt32, of state: ClusterState) {
        let epoch = UInt64(state.revision.generation) << 32 | UInt64(run)
        if let known = cursor.epoch, known != epoch, cursor.offset > 0 {
            reset = .restarted
            cursor.offset = 0
        }
        cursor.epoch = epoch
    }

    var document: [UInt8] {
        JSONWriter.document { json in
            json.object { json in
                json.field("type", "stream")
                json.field("task_id", taskID)
                if let reset { json.field("reset", reset.rawValue) }
                json.name("items")
                json.array(of: entries) { json, entry in json.object { write(entry, to: &$0) } }
                json.field("cursor", cursor.text)
                if let status { json.field("status", status.name) }
            }
        }
    }

    private func write(_ entry: StreamEntry, to json: inout JSONWriter) {
        json.field("offset", entry.offset)
        json.field("step", steps.indices.contains(Int(entry.step)) ? steps[Int(entry.step)] : "")
        json.field("part", entry.part)
        guard let value = entry.value else { return json.field("discard", true) }
        json.name("value")
        if isForToken, let tool = JSONValue.read(Array(value)).flatMap({ ToolItem($0) }) {
            return json.value(tool.json)
        }
        json.raw(value)
    }
}
