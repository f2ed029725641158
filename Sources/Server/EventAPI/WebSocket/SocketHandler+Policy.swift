import APICore
import Access
import ClusterState
import NIOCore

/// What the policy has to say of the tasks that the client hears of, by who has made them. The event loop never waits
/// for it: an event about which it must be asked is left to the replay, and that goes on once it has answered.
extension SocketHandler {
    /// Whether the client may hear what somebody's task does; nil if the policy must be asked.
    /// - Parameter creator: nil: nobody knows.
    func verdict(on creator: Ownership?, in channel: EventChannel) -> Bool? {
        guard let visibility, channel.permission == .readTasks else { return true }
        guard let creator else { return false }
        return visibility.shows(tasksOf: creator)
    }

    /// The same of an event that is worth no replay: the next one will find the answer.
    func mayHear(_ message: EventMessage, on channel: EventChannel) -> Bool {
        if let verdict = verdict(on: message.task?.ownership, in: channel) { return verdict }
        // One question at a time: such events come faster than answers.
        if openQuestions == 0, let creator = message.task?.ownership { ask(about: [creator]) { _ in } }
        return false
    }

    /// Those of the events that the client may hear of; nil if the policy must be asked: then the replay goes on by
    /// itself.
    func shown(_ events: [Event], on channel: EventChannel) -> [Event]? {
        guard visibility != nil else { return events }
        let verdicts = events.map { verdict(on: $0.record.ownership, in: channel) }
        let open = zip(events, verdicts).compactMap { $1 == nil ? $0.record.ownership : nil }
        guard open.isEmpty else {
            ask(about: open) { _ in }
            return nil
        }
        return zip(events, verdicts).compactMap { $1 == true ? $0 : nil }
    }

    /// Whether the policy has said of everybody whose live tasks the channel may show whether the client may read them.
    /// - Parameter next: otherwise comes when it has.
    func isJudged(
        _ channel: EventChannel, _ filter: EventFilter?, in state: ClusterState,
        orLater next: @escaping @Sendable (SocketHandler) -> Void
    ) -> Bool {
        guard visibility != nil else { return true }
        let tasks = ChannelSnapshot.tasks(
            of: channel, in: state, tenant: principal.tenant, filter: filter, visibility: visibility, limits: limits
        ) { $0 != false }
        let open = tasks.map(\.spec.ownership).filter { verdict(on: $0, in: channel) == nil }
        guard !open.isEmpty else { return true }
        ask(about: open, then: next)
        return false
    }

    /// Whether the channel is that of a live task which the client may not read.
    func isHidden(_ channel: EventChannel, in state: ClusterState) -> Bool {
        guard visibility != nil, case .task(let id) = channel, let key = TaskKey(tenant: principal.tenant, id: id),
            state.task(key) != nil
        else { return false }
        // As in `isJudged`, a cached decision that has just expired still counts.
        return ChannelSnapshot.tasks(
            of: channel, in: state, tenant: principal.tenant, filter: nil, visibility: visibility, limits: limits
        ) { $0 == true }.isEmpty
    }

    /// Without an answer the client is sent away: it comes back to where it was.
    private func ask(about creators: [Ownership], then next: @escaping @Sendable (SocketHandler) -> Void) {
        guard let visibility, let loop = context?.eventLoop else { return }
        openQuestions += 1
        let bound = NIOLoopBound(self, eventLoop: loop)
        Task {
            let isAnswered = (try? await visibility.shown(creators, of: \.self)) != nil
            loop.execute {
                let socket = bound.value
                socket.openQuestions -= 1
                guard socket.context != nil else { return }
                guard isAnswered else {
                    return socket.close(WebSocketSession.CloseCode.tryAgainLater, "the policy agent is unavailable")
                }
                next(socket)
                socket.flush()
                if socket.canReplay { socket.scheduleReplay() }
            }
        }
    }
}
