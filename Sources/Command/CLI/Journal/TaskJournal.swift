import Egress
import JSON
import Node

/// The entries of a task's journal, read from as many pages as they take.
struct TaskJournal {
    private static let kindsBeforeVersions = [
        "attempt", "checkpoint", "approval", "model_call", "tool_call", "resume", "gap", "stream", "wait", "child",
        "message",
    ]
    private static let pageEntries = 1_000

    var entries: [JSONValue] = []
    /// The messages that model calls name in their prompts, by ID.
    var messages: [String: JSONValue] = [:]
    /// The tools that model calls have offered, by ID.
    var tools: [String: JSONValue] = [:]
    var showsContent = true
    var isComplete = true
    /// The node's time when it served the first page.
    var now: String?

    /// - Parameters:
    ///   - kinds: nil for all kinds.
    ///   - since: leaves out the entries that ended before this time.
    static func read(
        _ taskID: String, from client: ClusterClient, kinds: [String]? = nil, since: String? = nil
    ) async throws(CommandFailure) -> TaskJournal {
        var path = "/api/v1/tasks/\(taskID.percentEncoded)/journal?limit=\(pageEntries)"
        if let kinds { path += "&kind=\(kinds.joined(separator: ",").percentEncoded)" }
        if let since { path += "&since=\(since.percentEncoded)" }
        var journal = TaskJournal()
        var page = try await client.request(.get, path).body
        journal.add(page)
        while let cursor = page["next_cursor"]?.stringValue {
            page = try await client.request(.get, "\(path)&cursor=\(cursor.percentEncoded)").body
            journal.add(page)
        }
        return journal
    }

    static func readWithoutLog(_ taskID: String, from client: ClusterClient) async throws(CommandFailure) -> TaskJournal
    {
        do throws(CommandFailure) {
            return try await read(taskID, from: client, kinds: kindsBeforeVersions + ["move"])
        } catch {
            // A node of an earlier release rejects the kind that it does not know.
            guard error.code == .usage else { throw error }
            return try await read(taskID, from: client, kinds: kindsBeforeVersions)
        }
    }

    mutating func add(_ page: JSONValue) {
        entries += page["entries"]?.arrayValue ?? []
        messages.merge(page["messages"]?.objectValue ?? [:]) { known, _ in known }
        tools.merge(page["tools"]?.objectValue ?? [:]) { known, _ in known }
        if page["shows_content"]?.boolValue == false { showsContent = false }
        if page["complete"]?.boolValue == false { isComplete = false }
        if now == nil { now = page["now"]?.stringValue }
    }

    /// What a reader must know about the parts that are missing.
    var notes: [String] {
        var notes: [String] = []
        if !showsContent {
            notes.append("values, prompts and log messages are hidden: they need the right to control the task")
        }
        if !isComplete {
            notes.append("entries may be missing: PostgreSQL is unavailable or not configured, or has lost data")
        }
        return notes
    }

    var json: JSONValue {
        JSONValue(members: [
            "entries": .array(entries), "messages": JSONValue(members: messages), "tools": JSONValue(members: tools),
            "shows_content": .bool(showsContent), "complete": .bool(isComplete),
        ])
    }
}
