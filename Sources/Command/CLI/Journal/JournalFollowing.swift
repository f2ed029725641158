import APICore
import Egress
import JSON
import Node
import Telemetry

/// Prints a task's journal as it grows, until the task has finished.
struct JournalFollowing {
    /// Entries reach PostgreSQL after their time, so each poll reads this far back again.
    private static let overlapMicroseconds: Int64 = 10_000_000
    private static let pollInterval = Duration.seconds(1)

    private let client: ClusterClient
    private let taskID: String
    private let format: OutputFormat
    private let showsAll: Bool
    private var printed: Set<String> = []
    private var printedNotes: Set<String> = []
    private var since: String?

    init(client: ClusterClient, taskID: String, format: OutputFormat, showsAll: Bool) {
        self.client = client
        self.taskID = taskID
        self.format = format
        self.showsAll = showsAll
    }

    /// Polls with failover, and gives up once the cluster has been unavailable for the client's timeout.
    /// - Returns: the finished task.
    mutating func run() async throws -> JSONValue {
        let path = "/api/v1/tasks/\(taskID.percentEncoded)"
        var task = try await client.request(.get, path).body
        try await printNewEntries()
        var lastSuccess = ContinuousClock.now
        var finishedBefore = Self.hasFinished(task)
        var isDone = finishedBefore
        while !isDone {
            try await Task.sleep(for: Self.pollInterval)
            do throws(CommandFailure) {
                task = try await client.request(.get, path).body
                try await printNewEntries()
                // One more poll after the end collects the lines that were still on their way.
                isDone = finishedBefore && Self.hasFinished(task)
                finishedBefore = Self.hasFinished(task)
                lastSuccess = ContinuousClock.now
            } catch {
                if error.code == .access || ContinuousClock.now - lastSuccess > client.timeout { throw error }
            }
        }
        return task
    }

    /// Prints the entries that no earlier call has printed.
    mutating func printNewEntries() async throws(CommandFailure) {
        let journal = try await TaskJournal.read(taskID, from: client, since: since)
        for note in journal.notes where printedNotes.insert(note).inserted { Terminal.error(note) }
        switch format {
        case .table:
            for row in JournalRows(journal: journal, showsAll: showsAll).rows where printed.insert(row.id).inserted {
                Terminal.output(row.text(timeWidth: row.time.count))
            }
        case .json:
            for entry in journal.entries {
                let version = "\(TaskPrinting.plain(entry["id"])) \(TaskPrinting.plain(entry["status"]))"
                if printed.insert(version).inserted { TaskPrinting.printJSON(entry) }
            }
        }
        if let text = journal.now, let now = WallTime(rfc3339: text) {
            since = WallTime(microsecondsSince1970: now.microsecondsSince1970 - Self.overlapMicroseconds).rfc3339
        }
    }

    private static func hasFinished(_ task: JSONValue) -> Bool {
        ["completed", "failed", "cancelled"].contains(TaskPrinting.plain(task["status"]))
    }
}
