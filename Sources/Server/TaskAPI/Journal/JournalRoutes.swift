package import APICore
package import APISupport
import Access
import AgentRuntime
import ClusterState
import HTTPTypes
import JSON
import Orchestration
package import Storage
import Telemetry
import Workers

/// Shows what a task's agents did, and what its workers returned.
package struct JournalRoutes: RouteGroup, RequestHandler {
    package let context: APIContext
    let tasks: TaskReader
    let journal: JournalReader
    let files: FileStore?

    package init(_ context: APIContext, tasks: TaskReader, journal: JournalReader, files: FileStore?) {
        self.context = context
        self.tasks = tasks
        self.journal = journal
        self.files = files
    }

    package var schemas: [NamedSchema] { Schemas.journal }

    package var routes: [Route] {
        let kinds = JournalEntry.Kind.listed.map(\.rawValue).joined(separator: "|")
        let query: [QueryParameter] = [
            .init("limit", "Maximum number of entries per page.", PageRequest.limitSchema),
            .init("cursor", "The next_cursor of the previous page.", Schemas.filled),
            .init(
                "kind", "Only these kinds of entry, separated by commas.",
                Schemas.text(matching: "^(\(kinds))(,(\(kinds)))*$", example: "attempt,log")),
            .init("since", "Only entries that ended at or after this time, or have not ended.", Schemas.time),
            .consistency,
        ]
        return [
            Route(
                method: .get, path: "/api/v1/tasks/{task_id}/journal", access: .needs(.readTasks),
                operation: "read_journal",
                summary: "List a task's attempts, checkpoints, approvals, model calls, tool calls and log lines.",
                query: query, headers: ["X-Amas-Index"],
                responses: [.init(200, "A page of entries.", schema: "Journal")],
                handler: readJournal),
            Route(
                method: .get, path: "/api/v1/tasks/{task_id}/data", access: .needs(.readTasks), operation: "read_data",
                summary: "Get the value that a worker returned, whatever its size.",
                query: [.init("step", "The step, if the plan has several.", Schemas.filled), .consistency],
                headers: ["X-Amas-Index"],
                responses: [
                    .init(200, "The value.", schema: "AnyValue"),
                    .init(410, "The file store has lost the value.", schema: "Problem"),
                ], handler: readData),
        ]
    }

    private func readJournal(_ call: Call) async throws(Problem) -> Answer {
        let query = try query(of: call)
        let key = try key(call)
        let now = clock()
        let (state, isStrong) = try await tasks.state(for: call, about: key)
        let task = try await tasks.document(key, state, isStrong: isStrong)
        let showsContent = await mayReadContent(ofTaskOf: task.ownership, call)
        // The document may come from a newer state than the first one.
        let current = cluster.state
        return try await Problem.offLoop {
            let derived = task.journalEntries(policy: journal.recorder.policy)
            let mayHaveLostEntries = await journal.mayHaveLostEntries(of: task)
            var page = try await journal.page(query, of: key, derived: derived, in: current, withContent: showsContent)
            if mayHaveLostEntries { page.isComplete = false }
            let next = page.nextCursor
            var answer = Answer.json { json in
                page.write(to: &json, plan: task.plan, showsContent: showsContent)
                json.field("next_cursor", next)
                json.field("now", now.rfc3339)
            }
            answer.headers[.amasIndex] = current.revision.position
            answer.link(next: next, of: call)
            return answer
        }
    }

    private func query(of call: Call) throws(Problem) -> JournalQuery {
        var query = JournalQuery(limit: try call.limit(limits))
        query.since = try call.time("since")
        if let text = call.query["kind"] {
            let names = text.split(separator: ",", omittingEmptySubsequences: false)
            query.kinds = names.compactMap { name in JournalEntry.Kind.listed.first { $0.rawValue == name } }
            guard query.kinds.count == names.count else {
                let known = JournalEntry.Kind.listed.map(\.rawValue).joined(separator: ", ")
                throw .badRequest("kind", "must be some of \(known), separated by commas")
            }
        }
        query.after = try Self.cursor(of: call)
        return query
    }

    static func cursor(of call: Call) throws(Problem) -> JournalEntry.Position? {
        guard let cursor = call.query["cursor"] else { return nil }
        let parts = cursor.split(separator: ".", maxSplits: 1)
        guard parts.count == 2, let time = Int64(digits: parts[0]), time < Self.endOfTime else {
            throw .badRequest("cursor", "is not a cursor returned by this API")
        }
        return JournalEntry.Position(WallTime(microsecondsSince1970: time), id: String(parts[1]))
    }

    /// The year 10000, in microseconds.
    private static let endOfTime: Int64 = 253_402_300_800_000_000

    private func readData(_ call: Call) async throws(Problem) -> Answer {
        let key = try key(call)
        let (state, isStrong) = try await tasks.state(for: call, about: key)
        let task = try await tasks.document(key, state, isStrong: isStrong)
        guard let step = call.query["step"] ?? (task.plan.count == 1 ? task.plan.first?.id : nil) else {
            let ids = task.plan.map(\.id).joined(separator: ", ")
            throw Problem(.notFound, "the plan has several steps; name one with ?step=: \(ids)")
        }
        guard let data = try await task.data(ofStep: step, files: files, in: state) else {
            throw Problem(.notFound, "the task has no step of this ID for which a worker has returned a value")
        }
        return .json(data)
    }
}

extension JournalReader.Page {
    var nextCursor: String? {
        guard hasMore, let last = entries.last?.position else { return nil }
        return "\(last.startedAt.microsecondsSince1970).\(last.id)"
    }

    fileprivate func write(to json: inout JSONWriter, plan: [StoredTask.PlannedStep], showsContent: Bool) {
        json.name("entries")
        json.array(of: entries) { json, entry in
            let content = showsContent ? [entry.content, attachments[entry.position.supplement]?.content] : []
            let step = entry.step.flatMap { plan.indices.contains(Int($0)) ? plan[Int($0)].id : nil }
            json.raw(entry.document(step: step, adding: content.compactMap(\.self)))
        }
        let parts = attachments.values.filter { $0.kind == .promptMessage }.sorted { $0.position < $1.position }
        for (field, areTools) in [("messages", false), ("tools", true)] {
            json.name(field)
            json.object { json in
                for part in parts where part.position.id.hasPrefix(JournalEntry.Position.toolPrefix) == areTools {
                    json.name(part.position.id)
                    json.raw(part.content ?? part.fields)
                }
            }
        }
        json.field("shows_content", showsContent)
        json.field("complete", isComplete)
    }
}

extension JournalEntry {
    /// One object with the members of its fields and of the given objects.
    fileprivate func document(step: String?, adding content: [[UInt8]]) -> [UInt8] {
        let objects = [fields] + content
        var document = JSONWriter.document { json in
            json.object { json in
                json.field("id", position.id)
                json.field("kind", kind.rawValue)
                json.field("step", step)
                json.field("started_at", position.startedAt.rfc3339)
                json.field("ended_at", endedAt?.rfc3339)
                let elapsed = endedAt.map { $0.microsecondsSince1970 - position.startedAt.microsecondsSince1970 }
                json.field("duration_seconds", decimal: elapsed.map { UInt64(clamping: $0) }, digits: 6)
                if objects.allSatisfy({ RawJSON.member("error", of: $0) == nil }) { json.field("error", raw: nil) }
            }
        }
        for object in objects where object.count > "{}".utf8.count {
            document[document.count - 1] = UInt8(ascii: ",")
            document += object.dropFirst()
        }
        return document
    }
}
