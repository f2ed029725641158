import APICore
import APISupport
import Access
import ClusterState
import Orchestration
import Raft
import Telemetry

/// The events of a task as they happen, until it has ended.
///
/// Nothing is sent to this client in particular: it is woken like those who wait for a task, reads the window behind
/// what it has, and reads no faster than the connection takes it.
struct TaskEventStream: Sendable {
    let history: TaskHistory
    let principal: Principal
    let gate: SocketGate
    let waits: Waits
    let limits: APILimits
    let clock: @Sendable () -> WallTime
    /// Whether the policy still lets the client read.
    let isConsented: @Sendable () async -> Bool

    /// - Parameter start: what the client has; nil if it comes from where this cluster never was.
    func run(from start: EventOffset?, _ write: ([UInt8]) async throws -> Void) async throws {
        let limit = ContinuousClock.now + .seconds(limits.streamSeconds - 2 * limits.streamHeartbeatSeconds)
        var (position, isToldOfExpiry) = (start, false)
        try await write(ServerSentEvent.retry(milliseconds: limits.retryMilliseconds))
        while ContinuousClock.now < limit, mayListen, await isConsented() {
            let news = await news(after: position)
            try await send(news, write)
            position = news.end
            guard let revision = news.revision else { return }
            if case .near(let end) = expiry, !isToldOfExpiry {
                isToldOfExpiry = true
                try await write(ServerSentEvent.event(id: nil, data: CredentialExpiry.notice(of: end, at: clock())))
            }
            guard let next = await wait(for: revision) else {
                // The others must not come back at once, and all together.
                let pause = Int64.random(in: 0...limits.reconnectMilliseconds)
                return try await write(ServerSentEvent.retry(milliseconds: pause))
            }
            try Task.checkCancellation()
            if next.revision == revision {
                // Without a change there was no event, either.
                position = max(news.end, next.end)
                try await write(ServerSentEvent.heartbeat)
            }
        }
    }

    /// Whoever has logged out meanwhile, or may do less, is told nothing more.
    private var mayListen: Bool { expiry != .over && gate.upholds(principal) }

    private var expiry: CredentialExpiry { CredentialExpiry(of: principal, at: clock(), limits: limits) }

    /// What the state has and the client has not. The state itself is not kept while a client takes its time: it would
    /// keep what the cluster's has let go of since.
    private struct News {
        var events: [Event] = []
        /// Instead of events of which some are lost: the task as it is, and never a part.
        var reset: [UInt8]?
        /// What the client has then.
        var end: EventOffset
        /// Of the task; nil once it has ended.
        var revision: Revision?
    }

    private func news(after position: EventOffset?) async -> News {
        let state = history.cluster.state
        let end = EventOffset.end(of: state.index)
        var news = News(end: max(position ?? end, end))
        if let task = state.task(history.key), !task.status.isTerminal { news.revision = task.revision }
        if let position {
            let part = await history.events(after: position, in: state)
            news.events = part.events
            if part.gap == nil { return news }
        }
        news.reset = ChannelSnapshot.reset(
            of: .task(history.key.id), in: state, reason: "events_missing", tenant: principal.tenant, visibility: nil,
            limits: limits)
        news.end = end
        return news
    }

    private func send(_ news: News, _ write: ([UInt8]) async throws -> Void) async throws {
        if let reset = news.reset {
            return try await write(ServerSentEvent.event(id: news.end.description, data: reset))
        }
        var rest = news.events[...]
        while !rest.isEmpty {
            for message in await history.messages(of: rest.prefix(limits.eventsPerPass), in: history.cluster.state) {
                let id = message.offset?.description
                try await write(ServerSentEvent.event(id: id, data: message.text(for: .task(history.key.id))))
            }
            rest = rest.dropFirst(limits.eventsPerPass)
        }
    }

    /// Returns when the task has changed, a heartbeat is due, or the client may listen no more; nil when the node
    /// drains.
    private func wait(for revision: Revision) async -> (revision: Revision?, end: EventOffset)? {
        let (cluster, key) = (history.cluster, history.key)
        let milliseconds = UInt64(limits.streamHeartbeatSeconds) * 1000
        return await waits.run(limit: limits.sockets, while: { mayListen }) {
            let state = await cluster.waitForTask(key, milliseconds: milliseconds) { $0?.revision != revision }
            return (state.task(key)?.revision, EventOffset.end(of: state.index))
        }
    }
}
