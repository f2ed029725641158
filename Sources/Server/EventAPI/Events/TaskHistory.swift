import APICore
import Access
import ClusterState
import Digests
import Orchestration
import Raft
import Storage

/// The events of one task, from the live window and, where that has moved on, from PostgreSQL.
struct TaskHistory: Sendable {
    struct Part {
        /// In order.
        var events: [Event]
        /// Why those are missing that have left the window; nil: they are there.
        var gap: StorageError?
        /// Whether PostgreSQL was asked for some.
        var isOlder = false
    }

    let key: TaskKey
    let cluster: any ClusterService
    /// Nil: the node has no PostgreSQL, and what has left the window is gone.
    let store: StoredHistory?
    /// The task as PostgreSQL has it, if that was asked for already.
    let stored: StoredTask?
    let limits: APILimits

    /// All events behind an offset that `state` knows of. A task that has left the live state has left all of them in
    /// PostgreSQL.
    func events(after offset: EventOffset, in state: ClusterState) async -> Part {
        guard let view = state.task(key) else {
            return await older(after: offset, through: EventOffset.end(of: state.index), state)
        }
        // There was none before it was created.
        let created = LogIndex(view.createdRevision.index.rawValue - 1)
        let (start, floor) = (max(offset, EventOffset.end(of: created)), state.eventWindowFloor)
        var part = start < floor ? await older(after: start, through: floor, state) : Part(events: [])
        part.events += await live(after: max(start, floor), in: state)
        return part
    }

    private func older(after start: EventOffset, through end: EventOffset, _ state: ClusterState) async -> Part {
        do throws(StorageError) {
            return Part(events: try await read(after: start, through: end, state), isOlder: true)
        } catch {
            return Part(events: [], gap: error)
        }
    }

    private func read(
        after start: EventOffset, through end: EventOffset, _ state: ClusterState
    ) async throws(StorageError) -> [Event] {
        guard let store, let identity = ClusterIdentity(state) else {
            throw .unavailable(reason: "PostgreSQL is not configured on this node")
        }
        var (events, last) = ([Event](), start)
        while true {
            let page = try await store.events.events(of: key, after: last, limit: limits.pageMaximum, of: identity)
            for event in page where event.offset <= end { events.append(state.event(event.record, at: event.offset)) }
            guard page.count == limits.pageMaximum, let offset = page.last?.offset, offset < end else { return events }
            last = offset
        }
    }

    /// Whether events are missing among these: they cannot be asked for now, or were lost while PostgreSQL was away.
    func isPartial(_ part: Part, _ state: ClusterState) async -> Bool {
        if part.gap != nil { return true }
        guard part.isOlder, let store, let identity = ClusterIdentity(state) else { return false }
        return (try? await store.events.isIncomplete(key, of: identity)) ?? true
    }

    /// In passes, so that nobody waits for a long window to be looked through.
    private func live(after start: EventOffset, in state: ClusterState) async -> [Event] {
        var (events, last) = ([Event](), start)
        while case .page(let found, let next) = state.events(
            after: last, limit: .max, scanLimit: limits.eventsScannedPerPass, of: key)
        {
            events += found
            last = next
            if next >= EventOffset.end(of: state.index) { break }
            await Task.yield()
        }
        return events
    }

    /// The events as clients get them, with those results that are small enough and still there.
    func messages(of events: some Collection<Event>, in state: ClusterState) async -> [EventMessage] {
        let events = Array(events)
        let limit = limits.eventBytes
        let results = await state.reading { state in
            events.map { event -> [UInt8]? in
                guard let result = event.result, !result.isEmpty, result.length < limit else { return nil }
                return try? state.content(of: result)
            }
        }
        // Those of earlier runs, and of tasks that have left the live state, PostgreSQL has.
        let isAnyMissing = zip(events, results).contains { event, result in
            result == nil && event.record.resultLength > 0 && event.record.resultLength < limit
        }
        let task = isAnyMissing ? await storedTask(state) : nil
        return zip(events, results).map { event, result in
            EventMessage(
                event, result: result ?? task?.result(of: event.record), epoch: StreamEpoch.name(of: event, in: state),
                limits: limits, nodeName: cluster.name(of:))
        }
    }

    private func storedTask(_ state: ClusterState) async -> StoredTask? {
        if let stored { return stored }
        guard let store, let identity = ClusterIdentity(state) else { return nil }
        return try? await store.tasks.task(key, of: identity)
    }
}

extension StoredTask {
    /// The bytes that an event names, if they are still there.
    fileprivate func result(of event: EventRecord) -> [UInt8]? {
        let digest = [UInt8](event.resultSha256)
        return ([result] + executions.map(\.result)).lazy.compactMap { $0 }.first {
            UInt64($0.count) == event.resultLength && Digest.sha256($0) == digest
        }
    }
}
