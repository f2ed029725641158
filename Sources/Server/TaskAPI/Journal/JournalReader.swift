import APICore
import APISupport
import ClusterState
import JSON
package import Orchestration
import Storage
import Telemetry

/// Merges a task's journal from the replicated state, this node's buffer and PostgreSQL.
package struct JournalReader: Sendable {
    struct Page: Sendable {
        var entries: [JournalEntry] = []
        /// The entries that the page's entries name: supplements, messages and tools.
        var attachments: [JournalEntry.Position: JournalEntry] = [:]
        var hasMore = false
        /// False if PostgreSQL could not be read, or has lost entries.
        var isComplete = true
    }

    private enum Candidate: Sendable {
        case entry(JournalEntry)
        /// Its value is read only if it is on the page.
        case row(StateJournal.Row)
    }

    private static let attachmentBytes = 32 << 20
    private static let modelCallsPerTask = 10_000

    let cluster: any ClusterService
    let recorder: JournalRecorder

    package init(cluster: any ClusterService, recorder: JournalRecorder) {
        self.cluster = cluster
        self.recorder = recorder
    }

    /// - Parameters:
    ///   - derived: entries that the caller has taken from the task's executions.
    ///   - state: read before the other sources. Entries only move from it and from the buffer to PostgreSQL, so none is missed.
    func page(
        _ query: JournalQuery, of key: TaskKey, derived: [JournalEntry], in state: ClusterState, withContent: Bool
    )
        async throws(Problem) -> Page
    {
        let state = try await Problem.reporting { try await state.loadHistory(of: key) }
        let buffered = recorder.buffered(of: key)
        let stored = await read(in: state) { store, identity throws(StorageError) in
            try await store.entries(query, of: key, in: identity)
        }
        var candidates: [JournalEntry.Position: Candidate] = [:]
        for entry in (stored ?? []) + buffered + derived
        where query.includes(entry.kind, at: entry.position, until: entry.endedAt) {
            candidates[entry.position] = .entry(entry)
        }
        let live = state.task(key).map { StateJournal($0, in: state, policy: recorder.policy) }
        for row in live?.rows ?? [] where query.includes(row.kind, at: row.position, until: row.endedAt) {
            candidates[row.position] = .row(row)
        }
        let ordered = candidates.sorted { $0.key < $1.key }.map(\.value)
        let filled = await state.reading { state in
            Result { () throws(PayloadError) in try Self.fill(from: ordered, limit: query.limit, live, in: state) }
        }
        var page: Page
        do throws(PayloadError) {
            page = try filled.get()
        } catch .gone where cluster.state.revision > state.revision {
            return try await self.page(query, of: key, derived: derived, in: cluster.state, withContent: withContent)
        } catch {
            throw Problem(error)
        }
        // One node's buffer is all there is.
        page.isComplete = stored != nil || recorder.store == nil && state.members.count <= 1
        if withContent { await attach(to: &page, from: buffered, of: key, in: state) }
        return page
    }

    /// Whether PostgreSQL may have lost entries of the task.
    func mayHaveLostEntries(of task: StoredTask) async -> Bool {
        guard let store = recorder.store else { return false }
        return (try? await store.isComplete(task)) != true
    }

    /// The model calls of a task, without their content. Those that cannot be read now are left out.
    func modelCalls(of key: TaskKey) async -> [JournalEntry] {
        var query = JournalQuery(limit: Self.modelCallsPerTask)
        query.kinds = [.modelCall]
        var calls: [JournalEntry] = []
        while calls.count < Self.modelCallsPerTask,
            let page = try? await page(query, of: key, derived: [], in: cluster.state, withContent: false)
        {
            calls += page.entries
            guard page.hasMore else { break }
            query.after = page.entries.last?.position
        }
        return calls
    }

    private static func fill(from candidates: [Candidate], limit: Int, _ live: StateJournal?, in state: ClusterState)
        throws(PayloadError) -> Page
    {
        var page = Page()
        var bytes = 0
        for candidate in candidates.prefix(limit) where bytes < JournalQuery.pageBytes {
            switch candidate {
            case .entry(let entry): page.entries.append(entry)
            case .row(let row): if let live { page.entries.append(try live.entry(row, in: state)) }
            }
            bytes += page.entries.last?.bytes ?? 0
        }
        // PostgreSQL stops at a full page too, so there may be more than the candidates.
        page.hasMore = page.entries.count < candidates.count || bytes >= JournalQuery.pageBytes
        return page
    }

    private func attach(to page: inout Page, from buffered: [JournalEntry], of key: TaskKey, in state: ClusterState)
        async
    {
        var wanted = Set(page.entries.flatMap(\.attachmentPositions))
        for entry in buffered where wanted.remove(entry.position) != nil { page.attachments[entry.position] = entry }
        guard !wanted.isEmpty, recorder.store != nil else { return }
        let stored = await read(in: state) { [wanted] store, identity throws(StorageError) in
            try await store.entries(at: Array(wanted), bytes: Self.attachmentBytes, of: key, in: identity)
        }
        for entry in stored ?? [] { page.attachments[entry.position] = entry }
        if stored.map({ $0.reduce(0) { $0 + $1.bytes } >= Self.attachmentBytes }) ?? true { page.isComplete = false }
    }

    /// Nil if PostgreSQL is absent or cannot be read.
    private func read(
        in state: ClusterState, _ body: (JournalStore, ClusterIdentity) async throws(StorageError) -> [JournalEntry]
    ) async -> [JournalEntry]? {
        guard state.keepsJournal else { return [] }
        guard let store = recorder.store, let identity = ClusterIdentity(state) else { return nil }
        return try? await body(store, identity)
    }
}

extension JournalEntry {
    fileprivate var attachmentPositions: [Position] {
        switch kind {
        case .attempt: return [position.supplement]
        case .checkpoint:
            let hasOutcome = ["value", "value_preview", "error"].contains { name in
                content.flatMap { RawJSON.member(name, of: $0) } != nil
            }
            return hasOutcome ? [] : [position.supplement]
        case .modelCall:
            return ["prompt", "tools"].flatMap { field -> [Position] in
                let ids = content.flatMap { RawJSON.member(field, of: $0) }.flatMap { JSONValue.read(Array($0)) }
                return (ids?.arrayValue ?? []).compactMap(\.stringValue).map(Position.init(message:))
            }
        case .approval, .log, .resume, .gap, .toolCall, .stream, .supplement, .promptMessage, .wait, .child, .message,
            .move:
            return []
        }
    }
}
