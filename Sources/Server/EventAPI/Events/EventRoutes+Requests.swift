import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import Raft
import Storage
import TextEncoding

extension EventRoutes {
    /// `GET /api/v1/tasks/{task_id}/events`: all that has happened to a task, or, with `Accept: text/event-stream`,
    /// that and what happens from now on.
    func listEvents(_ call: Call) async throws(Problem) -> Answer {
        let key = try key(call)
        let (limit, after) = (try call.limit(limits), try call.lastEvent())
        var (state, isStrong) = try await tasks.state(for: call, about: key)
        var stored: StoredTask?
        if state.task(key) == nil {
            stored = try await tasks.document(key, state, isStrong: isStrong)
            // The strong read that has found it may have shown more than was seen at first.
            state = cluster.state
        }
        let events = TaskHistory(key: key, cluster: cluster, store: history, stored: stored, limits: limits)
        if call.accepts("text/event-stream"), call.head.method == .get {
            return try await stream(events, after: after, state, call)
        }
        return try await page(of: events, after: after ?? .zero, limit: limit, state, call)
    }

    private func page(
        of history: TaskHistory, after start: EventOffset, limit: Int, _ state: ClusterState, _ call: Call
    ) async throws(Problem) -> Answer {
        let part = await history.events(after: .zero, in: state)
        if let gap = part.gap, state.task(history.key) == nil { throw Problem(gap) }
        var rest = part.events.drop { $0.offset <= start }
        var (texts, bytes) = ([[UInt8]](), 0)
        while !rest.isEmpty, texts.count < limit, bytes < limits.pageBytes {
            let events = rest.prefix(min(limits.eventsPerPass, limit - texts.count))
            for message in await history.messages(of: events, in: state) {
                texts.append(message.text(for: .task(history.key.id)))
                bytes += texts[texts.count - 1].count
            }
            rest = rest.dropFirst(events.count)
        }
        let isPartial = await history.isPartial(part, state)
        let next = rest.isEmpty ? nil : part.events[rest.startIndex - 1].offset.description
        var answer = Answer.json { json in
            json.name("events")
            json.array(of: texts) { $0.raw($1) }
            json.field("total", part.events.count)
            json.field("next_cursor", next)
            json.field("partial", isPartial)
        }
        answer.headers[.amasIndex] = state.revision.position
        answer.link(next: next, of: call)
        return answer
    }

    private func stream(
        _ history: TaskHistory, after start: EventOffset?, _ seen: ClusterState, _ call: Call
    ) async throws(Problem) -> Answer {
        var (state, start) = (seen, start ?? EventOffset.zero)
        if start > EventOffset.end(of: state.index) { state = try await newest() }
        let isKnown = start <= EventOffset.end(of: state.index)
        if start > .zero, isKnown, state.task(history.key)?.status.isTerminal ?? true {
            let rest = await history.events(after: start, in: state)
            // A browser would come back for ever; this tells it that nothing more will come.
            if rest.events.isEmpty, rest.gap == nil { return Answer(status: 204) }
        }
        let place = try sockets.openStream(for: call.caller)
        let ownership = seen.task(history.key)?.spec.ownership ?? history.stored?.ownership ?? .unknown
        let stream = TaskEventStream(
            history: history, principal: call.caller, gate: sockets, waits: streamWaits, limits: limits, clock: clock,
            isConsented: { await self.allows(.readTasks, onTaskOf: ownership, call) })
        let position = isKnown ? start : nil
        var answer = Answer.stream(type: "text/event-stream") { write in
            defer { withExtendedLifetime(place) {} }
            try await stream.run(from: position, write)
        }
        answer.isForListener = true
        return answer
    }
}

extension Call {
    /// The offset of the last event that the client has: from the header in which browsers send it when they come back,
    /// or from the query.
    fileprivate func lastEvent() throws(Problem) -> EventOffset? {
        var last: EventOffset?
        let places = [
            ("Last-Event-ID", header(.lastEventID)), ("cursor", query["cursor"]), ("after", query["after"]),
        ]
        for (name, text) in places {
            guard let text else { continue }
            guard let offset = EventOffset(text) else { throw .badRequest(name, "must be an event offset") }
            last = last ?? offset
        }
        return last
    }
}
