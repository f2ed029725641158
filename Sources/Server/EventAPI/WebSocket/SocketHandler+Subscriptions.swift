import APICore
import APISupport
import Access
import ClusterState
import JSON
import NIOCore
import Orchestration
import Telemetry

extension SocketHandler {
    // MARK: Subscribing

    func subscribe(_ channel: EventChannel, since: ResumePoint?, filter: EventFilter?, id: String?) {
        let state = hub.cluster.state
        let isJudged = isJudged(channel, filter, in: state) { socket in
            // The client may have thought better of it meanwhile.
            if socket.wants(channel) { socket.subscribe(channel, since: since, filter: filter, id: id) }
        }
        guard isJudged else { return }
        guard !isHidden(channel, in: state) else {
            // It may have had the channel until now.
            leave(channel)
            return refuse(
                channel, principal.scope == nil ? "denied by the cluster's policy" : "the task is not visible to you",
                id)
        }
        let epoch = StreamEpoch.name(of: state)
        let end = EventOffset.end(of: state.index)
        if subscriptions[channel] == nil { hub.metrics.subscriptions.add(1) }
        shard.subscribe(self, channel)
        subscriptions[channel] = Subscription(mode: .live, floor: end, filter: filter)
        guard let since else {
            return confirm(channel, id, epoch, end, isRecovered: false, snapshot: snapshot(channel, state))
        }
        let isGone: Bool = if case .gone = state.events(after: since.offset, limit: 0) { true } else { false }
        guard since.epoch == epoch, !isGone else {
            hub.metrics.socketResumes.with(isGone && since.epoch == epoch ? "gone" : "other_epoch").increment()
            return confirm(channel, id, epoch, end, isRecovered: false, snapshot: snapshot(channel, state))
        }
        hub.metrics.socketResumes.with("recovered").increment()
        // A client that is ahead of this node waits for it without seeing anything twice.
        let isAhead = since.offset >= end
        move(channel, to: since.offset, isAhead ? .live : .replaying)
        confirm(channel, id, epoch, since.offset, isRecovered: true, snapshot: nil)
        if isAhead { verify(channel, since.offset) } else { replay() }
    }

    /// Whoever waits for an offset that never was would miss all until it came: a strong read covers all that there can have been.
    private func verify(_ channel: EventChannel, _ floor: EventOffset) {
        guard let loop = context?.eventLoop else { return }
        let cluster = hub.cluster
        let bound = NIOLoopBound(self, eventLoop: loop)
        Task {
            // Without a quorum nobody can tell; then nothing happens for which the client could wait, either.
            guard let state = try? await cluster.read(.strong), floor > EventOffset.end(of: state.index) else { return }
            loop.execute { bound.value.lose(channel, ifAt: floor, state) }
        }
    }

    private func lose(_ channel: EventChannel, ifAt floor: EventOffset, _ state: ClusterState) {
        guard subscriptions[channel]?.floor == floor else { return }
        lose(channel, state)
        flush()
    }

    private func leave(_ channel: EventChannel) {
        if subscriptions.removeValue(forKey: channel) != nil { hub.metrics.subscriptions.add(-1) }
        shard.unsubscribe(self, channel)
        stopFollowing(channel)
    }

    func unsubscribe(_ channel: EventChannel, id: String?) {
        leave(channel)
        send(
            ServerFrame(
                text: JSONWriter.document { json in
                    json.object { json in
                        json.field("type", "unsubscribed")
                        if let id { json.field("id", id) }
                        json.field("channel", channel.name)
                    }
                }))
    }

    private func confirm(
        _ channel: EventChannel, _ id: String?, _ epoch: String, _ offset: EventOffset, isRecovered: Bool,
        snapshot: [UInt8]?
    ) {
        send(
            ServerFrame(
                text: JSONWriter.document { json in
                    json.object { json in
                        json.field("type", "subscribed")
                        if let id { json.field("id", id) }
                        json.field("channel", channel.name)
                        json.field("recovered", isRecovered)
                        json.field("epoch", epoch)
                        json.field("offset", offset.description)
                        if let snapshot { json.field("snapshot", raw: snapshot) }
                    }
                }))
    }

    private func snapshot(_ channel: EventChannel, _ state: ClusterState) -> [UInt8] {
        ChannelSnapshot.json(
            of: channel, in: state, tenant: principal.tenant, filter: subscriptions[channel]?.filter,
            visibility: visibility, limits: limits)
    }

    /// What the client has now, and how it gets the rest.
    private func move(_ channel: EventChannel, to floor: EventOffset, _ mode: Subscription.Mode = .live) {
        subscriptions[channel]?.floor = floor
        subscriptions[channel]?.mode = mode
    }

    // MARK: Live

    func deliver(_ message: EventMessage, on channel: EventChannel, _ text: ServerFrame) {
        guard let subscription = subscriptions[channel], message.tenant.isEmpty || message.tenant == principal.tenant,
            subscription.filter?.admits(message.name, about: message.task) ?? true
        else { return }
        guard let offset = message.offset else {
            guard mayHear(message, on: channel) else { return }
            return send(text, coalescingKey: message.coalescingKey.map { "\(channel.name) \($0)" })
        }
        guard subscription.mode == .live, offset > subscription.floor else { return }
        switch verdict(on: message.task?.ownership, in: channel) {
        case true?: send(text)
        case false?: break
        case nil:
            // It comes with the replay, which asks the policy first.
            move(channel, to: offset.previous, .replaying)
            scheduleReplay()
        }
    }

    /// The hub has left out what lies between: whoever subscribed before the end of it replays it.
    func catchUp(from: EventOffset, to: EventOffset) {
        for (channel, subscription) in subscriptions where subscription.mode == .live && subscription.floor < to {
            subscriptions[channel]?.mode = .replaying
            subscriptions[channel]?.floor = max(subscription.floor, from)
        }
        scheduleReplay()
    }

    /// The node's state came as a snapshot: what happened between is not known here.
    func reset(reason: String) {
        for channel in subscriptions.keys { reset(channel, reason: reason) }
        flush()
    }

    private func reset(_ channel: EventChannel, reason: String) {
        guard let subscription = subscriptions[channel] else { return }
        let state = hub.cluster.state
        guard isJudged(channel, subscription.filter, in: state, orLater: { $0.reset(channel, reason: reason) }) else {
            return
        }
        move(channel, to: EventOffset.end(of: state.index))
        let reset = ChannelSnapshot.reset(
            of: channel, in: state, reason: reason, tenant: principal.tenant, filter: subscription.filter,
            visibility: visibility, limits: limits)
        send(ServerFrame(text: reset))
    }

    // MARK: Replaying

    /// One part of what the client missed; the rest follows when the loop has seen to others and the client has read.
    func replay() {
        replayIsScheduled = false
        guard canReplay, let (channel, subscription) = subscriptions.first(where: { $0.value.mode == .replaying })
        else { return }
        let (state, filter) = (hub.cluster.state, subscription.filter)
        let read = state.events(
            after: subscription.floor, limit: limits.eventsPerPass, scanLimit: limits.eventsScannedPerPass
        ) { event in
            guard channel.shows(event, tenant: principal.tenant) else { return false }
            return filter?.admits(event.kind.name, about: EventFilter.Subject(event.record, in: state)) ?? true
        }
        switch read {
        case .gone: lose(channel, state)
        case .page(let events, let next):
            guard let events = shown(events, on: channel) else { return }
            let reached = send(events, of: channel, state) ?? next
            // The state is at least as new as the hub's last pass, so behind its end the hub has sent nothing yet.
            let isDone = reached >= EventOffset.end(of: state.index)
            move(channel, to: reached, isDone ? .live : .replaying)
        }
        flush()
        if canReplay { scheduleReplay() }
    }

    /// Sends as many as the connection takes now. Nil: all; otherwise how far the client has come.
    private func send(_ events: [Event], of channel: EventChannel, _ state: ClusterState) -> EventOffset? {
        let epoch = StreamEpoch.name(of: state)
        var last = subscriptions[channel]?.floor
        for event in events {
            guard canReplay else { return last }
            let message = EventMessage(event, of: state, epoch: epoch, limits: limits, nodeName: hub.cluster.name(of:))
            hub.metrics.socketReplays.increment()
            send(ServerFrame(text: message.text(for: channel)))
            last = event.offset
        }
        return nil
    }

    func scheduleReplay() {
        guard !replayIsScheduled, subscriptions.values.contains(where: { $0.mode == .replaying }) else { return }
        replayIsScheduled = true
        after(milliseconds: 0) { $0.replay() }
    }

    /// The window moved past the client while it was being replayed to.
    private func lose(_ channel: EventChannel, _ state: ClusterState) {
        let filter = subscriptions[channel]?.filter
        guard isJudged(channel, filter, in: state, orLater: { $0.lose(channel, $0.hub.cluster.state) }) else { return }
        let end = EventOffset.end(of: state.index)
        move(channel, to: end)
        confirm(
            channel, nil, StreamEpoch.name(of: state), end, isRecovered: false, snapshot: snapshot(channel, state))
    }
}
