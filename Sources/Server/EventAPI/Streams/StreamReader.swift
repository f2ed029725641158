import APICore
import APISupport
import Access
import ClusterState
import Orchestration
import Storage
import SwiftProtobuf
import Telemetry

/// Reads a task's stream from the replicated state, or from PostgreSQL once the task has left it.
struct StreamReader: RequestHandler {
    /// A page ends with the chunk that takes it past this.
    private static let pageBytes = 32 << 10

    let context: APIContext
    let tasks: TaskReader
    let signals = StreamSignals()
    /// Set in the copy that reads for a conversation token. It replaces the check of the caller's rights.
    var authorizeToken: (@Sendable () async throws(Problem) -> Void)?
    private let store: JournalStore?
    private let followers: Gauge
    private let resets: Counter

    init(_ context: APIContext, tasks: TaskReader, store: JournalStore?) {
        self.context = context
        self.tasks = tasks
        self.store = store
        followers = context.registry.gauge(
            "amas_stream_readers", help: "Clients that follow a task's stream on this node.")
        resets = context.registry.counter(
            "amas_stream_resets_total", help: "Readers whose place in a stream had been dropped or replaced.")
    }

    /// A stream needs the same rights as the content of the journal.
    func authorize(_ caller: Principal, at address: String, _ key: TaskKey) async throws(Problem) {
        if let authorizeToken { return try await authorizeToken() }
        let ownership = try await tasks.ownership(of: key)
        let request = PolicyQuestion.Context(address: address, method: "GET", path: "/api/v1/tasks/\(key.id)/stream")
        let permissions = [Permission.readTasks] + Permission.forTaskContent.filter { caller.may($0) }
        let decisions = try await context.objects.decisions(
            on: permissions.map { ObjectAuthorizer.Request($0, on: key.id, of: ownership, in: request) }, for: caller)
        guard decisions[0] != .hidden else { throw notFound }
        guard decisions[0] == .allowed, decisions.dropFirst().contains(.allowed) else {
            throw Problem(.forbidden, "a task's stream needs the right to control or approve the task")
        }
    }

    /// Passes pages to `send`, also empty ones, until it returns false, the task finishes, or this node cannot go on.
    /// - Returns: whether the reader has the whole stream.
    /// - Throws: also once the caller has lost the right to read it.
    @discardableResult
    func follow(
        _ key: TaskKey, from start: StreamCursor, as caller: Principal, at address: String,
        send: (StreamPage) async throws -> Bool
    ) async throws -> Bool {
        followers.add(1)
        defer { followers.add(-1) }
        return try await signals.watching(key) { changes in
            var cursor = start
            var nextCheck = ContinuousClock.now
            for await _ in changes {
                var hasMore = true
                let previous = cursor
                while hasMore {
                    if ContinuousClock.now >= nextCheck {
                        try await authorize(caller, at: address, key)
                        nextCheck = .now + .milliseconds(limits.accessCheckMilliseconds)
                    }
                    let page = try await page(of: key, from: cursor)
                    guard try await send(page), page.status == nil else { return page.status != nil }
                    cursor = page.cursor
                    hasMore = page.hasMore
                }
                // A node without a leader would leave the reader waiting while others have new items.
                if cursor == previous, cluster.isFenced { break }
            }
            return false
        }
    }

    func page(of key: TaskKey, from cursor: StreamCursor) async throws(Problem) -> StreamPage {
        var page = try await read(key, from: cursor, in: cluster.state)
        guard page.reset != nil else { return page }
        // This node may be behind the one that the reader comes from.
        page = try await read(key, from: cursor, in: try await newest())
        if page.reset != nil { resets.increment() }
        return page
    }

    private func read(_ key: TaskKey, from cursor: StreamCursor, in state: ClusterState) async throws(Problem)
        -> StreamPage
    {
        var page = StreamPage(taskID: key.id, cursor: cursor)
        page.isForToken = authorizeToken != nil
        guard let task = state.task(key), !(task.record.hasRestore && task.status.isTerminal) else {
            return try await readStored(key, into: page, in: state)
        }
        // The stream of a resumed task is on its way back from PostgreSQL.
        guard !task.record.hasRestore else { return page }
        page.steps = task.spec.steps.map(\.id)
        page.enter(run: task.record.runAttempt, of: state)
        do throws(PayloadError) {
            let chunks = try await state.loadStreamChunks(of: key, from: page.cursor.offset, bytes: Self.pageBytes)
            page.fill(from: chunks, end: state.streamEnd(of: key), status: task.status)
        } catch .gone where cluster.state.revision > state.revision {
            return try await read(key, from: cursor, in: cluster.state)
        } catch {
            throw Problem(error)
        }
        return page
    }

    private func readStored(_ key: TaskKey, into empty: StreamPage, in state: ClusterState) async throws(Problem)
        -> StreamPage
    {
        var page = empty
        let task = try await tasks.document(key, state, isStrong: false)
        // A task that has entered this node's state meanwhile is read from there next time.
        guard task.status.isTerminal, cluster.state.task(key)?.record.hasRestore ?? true else { return page }
        guard state.keepsStreams, let store, let identity = ClusterIdentity(state) else {
            page.status = task.status
            return page
        }
        do throws(StorageError) {
            let stream = try await store.stream(of: key, from: page.cursor.offset, in: identity)
            page.steps = task.plan.map(\.id)
            page.enter(run: stream.run, of: state)
            page.fill(from: page.reset == nil ? stream.chunks : [], end: stream.endOffset, status: task.status)
            return page
        } catch {
            throw Problem(error)
        }
    }
}
