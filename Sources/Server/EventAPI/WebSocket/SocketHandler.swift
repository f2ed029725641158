import APICore
import APISupport
import Access
import ClusterState
import JSON
import NIOCore
import NIOWebSocket
import Synchronization
import Telemetry

/// One open WebSocket: frames to and from the session, and the queue of what the client has not taken.
///
/// Lives on its channel's event loop. Nothing is passed on inwards: Hummingbird's HTTP channel is behind it in the
/// pipeline and knows no frames. `SocketHandler+Subscriptions` keeps the channels.
final class SocketHandler: ChannelInboundHandler {
    typealias InboundIn = WebSocketFrame
    typealias OutboundOut = ByteBuffer

    let hub: Hub
    let shard: HubShard
    private(set) var principal: Principal
    /// Nil: the client hears of everybody's tasks.
    private(set) var visibility: TaskVisibility?
    let origin: Origin
    var limits: APILimits { hub.limits }
    var subscriptions: [EventChannel: Subscription] = [:]
    var followers: [EventChannel: StreamFollower] = [:]
    var replayIsScheduled = false
    /// Questions to the policy without an answer: until they have one nothing is replayed.
    var openQuestions = 0
    private(set) var context: ChannelHandlerContext?
    private let gate: SocketGate
    /// Nil for one that is only told why it is closed.
    private var place: SocketGate.Place?
    private var session: WebSocketSession
    private var queue: OutgoingQueue
    private var needsFlush = false
    private var heartbeatAt: NIODeadline
    private var isToldOfExpiry = false
    private var closing = Closing.open

    private enum Closing {
        case open
        /// Our close frame is on its way with this code.
        case sent
        case closed
    }

    init(
        hub: Hub, shard: HubShard, gate: SocketGate, place: SocketGate.Place?, principal: Principal, origin: Origin
    ) {
        self.hub = hub
        self.shard = shard
        self.gate = gate
        self.place = place
        self.principal = principal
        self.origin = origin
        visibility = gate.visibility(for: principal, at: origin.address)
        let limits = hub.limits
        session = WebSocketSession(limits: limits, permissions: principal.permissions, now: Self.milliseconds)
        queue = OutgoingQueue(limitBytes: limits.socketQueueBytes)
        // Spread, so that the heartbeats of clients that came together do not go out together.
        heartbeatAt = .now() + .milliseconds(.random(in: 1...(limits.heartbeatSeconds * 1000)))
    }

    private static var milliseconds: Int64 { Int64(NIODeadline.now().uptimeNanoseconds / 1_000_000) }

    // MARK: Life

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        shard.add(self)
    }

    func handlerRemoved(context: ChannelHandlerContext) { leave() }

    func channelInactive(context: ChannelHandlerContext) { leave() }

    private func leave() {
        guard context != nil else { return }
        if closing == .open { hub.metrics.socketDisconnects.with("1006").increment() }
        closing = .closed
        context = nil
        _ = hub.queueChanged(by: -queue.bytes)
        hub.metrics.subscriptions.add(-subscriptions.count)
        shard.remove(self, channels: subscriptions.keys)
        subscriptions = [:]
        for channel in followers.keys { stopFollowing(channel) }
        hub.closed()
        place = nil
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is ChannelShouldQuiesceEvent { close(WebSocketSession.CloseCode.restart, "the node is stopping") }
        // Whoever sends nothing more is gone, with or without a word, and others need the place: the next ping, which
        // would show it too, may be far.
        if case .inputClosed? = event as? ChannelEvent { context.close(promise: nil) }
    }

    // MARK: In

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let frame = unwrapInboundIn(data)
        switch frame.opcode {
        case .text where closing == .open:
            perform(session.received(Array(frame.unmaskedData.readableBytesView), now: Self.milliseconds))
        case .binary where closing == .open: close(1003, "text only")
        case .ping where closing == .open:
            session.heard()
            write(ServerFrame(.pong, frame.unmaskedData.readableBytesView).bytes)
            flush()
        case .pong: session.heard()
        case .connectionClose: closeReceived(frame)
        default: break
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        switch error {
        case NIOWebSocketError.invalidFrameLength, NIOWebSocketFrameAggregator.Error.accumulatedFrameSizeIsTooLarge:
            close(1009, "message exceeds the limit of \(limits.socketMessageBytes) bytes")
        case NIOWebSocketFrameAggregator.Error.tooManyFragments: close(1009, "too many fragments")
        case is NIOWebSocketError, is NIOWebSocketFrameAggregator.Error: close(1002, "protocol error")
        case let violation as FrameRules.Violation: close(1002, violation.rawValue)
        default: context.close(promise: nil)
        }
    }

    private func perform(_ actions: [WebSocketSession.Action]) {
        for action in actions {
            switch action {
            case .send(let text): send(ServerFrame(text: text))
            case .subscribe(let channel, let since, let filter, let id):
                subscribe(channel, since: since, filter: filter, id: id)
            case .follow(let taskID, let cursor, let id): follow(taskID, from: cursor, id: id)
            case .unsubscribe(let channel, let id): unsubscribe(channel, id: id)
            case .refuse(let channel, let id):
                refuse(channel, "permission \(channel.permission.rawValue) is required", id)
            case .renew(let token, let id): renew(with: token, id)
            case .ping: write(ServerFrame(.ping, []).bytes)
            case .close(let code, let reason): close(code, reason)
            }
        }
        flush()
    }

    func refuse(_ channel: EventChannel, _ reason: String, _ id: String?) {
        session.leave(channel)
        gate.noteRefusal("channel.subscribe", on: channel.name, by: principal, from: origin)
        send(ServerFrame(text: WebSocketSession.error("forbidden", reason, id: id)))
    }

    /// Frees the place of a channel that has ended.
    func forget(_ channel: EventChannel) { session.leave(channel) }

    /// Whether the client has asked for the channel, and not left it since.
    func wants(_ channel: EventChannel) -> Bool { session.channels.contains(channel) }

    func heartbeatIfDue(time: String) {
        guard closing == .open, heartbeatAt <= .now() else { return }
        heartbeatAt = .now() + .seconds(limits.heartbeatSeconds)
        perform(session.heartbeat(time: time))
    }

    // MARK: The credential

    /// A logout, a removed key, a disabled or demoted user: whatever node it came in at, the log has told this one.
    func checkAccess(at now: WallTime) {
        guard closing == .open else { return }
        let expiry = CredentialExpiry(of: principal, at: now, limits: limits)
        guard expiry != .over, gate.upholds(principal) else {
            let reason = expiry == .over ? "the credential has expired" : "the credential is no longer valid"
            return close(WebSocketSession.CloseCode.unauthenticated, reason)
        }
        guard case .near(let end) = expiry, !isToldOfExpiry else { return }
        isToldOfExpiry = true
        send(ServerFrame(text: CredentialExpiry.notice(of: end, at: now)))
        flush()
    }

    /// Shown a newer credential, the socket lasts as long as that one.
    private func renew(with token: String, _ id: String?) {
        switch gate.renew(principal, with: token, from: origin) {
        case .success(let newer):
            principal = newer
            visibility = gate.visibility(for: newer, at: origin.address)
            session.permissions = newer.permissions
            isToldOfExpiry = false
            send(ServerFrame(text: WebSocketSession.refreshed(until: newer.expiresAt, id: id)))
        case .failure(let problem):
            let text = WebSocketSession.error(problem.code.rawValue, problem.detail ?? problem.code.title, id: id)
            send(ServerFrame(text: text))
        }
    }

    // MARK: Out

    /// Sends now if the connection takes it, otherwise queues. A client for which there is no room any more is closed.
    func send(_ text: ServerFrame, coalescingKey: String? = nil) {
        guard closing == .open, let context else { return }
        if queue.isEmpty && context.channel.isWritable {
            hub.metrics.socketEvents.increment()
            return write(text.bytes)
        }
        let before = queue.bytes
        let verdict = queue.append(text.bytes, coalescingKey: coalescingKey)
        let hasRoom = hub.queueChanged(by: queue.bytes - before)
        if verdict == .full || (verdict == .queued && !hasRoom) {
            close(WebSocketSession.CloseCode.tryAgainLater, "slow_consumer")
        }
    }

    private func write(_ frame: ByteBuffer) {
        context?.write(wrapOutboundOut(frame), promise: nil)
        needsFlush = true
    }

    func flush() {
        guard needsFlush else { return }
        needsFlush = false
        context?.flush()
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        let before = queue.bytes
        while context.channel.isWritable, let message = queue.next() {
            hub.metrics.socketEvents.increment()
            write(message)
        }
        _ = hub.queueChanged(by: queue.bytes - before)
        flush()
        if canReplay { scheduleReplay() }
    }

    /// Replays go on only while the client reads, so that they never fill its queue.
    var canReplay: Bool {
        closing == .open && queue.isEmpty && openQuestions == 0 && context?.channel.isWritable == true
    }

    // MARK: Closing

    func drain() {
        let wait = Int64.random(in: 0...limits.reconnectMilliseconds)
        let data = JSONWriter.document { json in json.object { $0.field("reconnect_after_ms", wait) } }
        let message = EventMessage(
            ephemeral: "server_draining", on: [.cluster], tenant: "", taskID: nil, at: hub.clock(), coalescingKey: nil,
            data: data)
        send(ServerFrame(text: message.text(for: .cluster)))
        flush()
        let delay = Int64.random(in: 0...limits.drainSpreadMilliseconds)
        after(milliseconds: delay) { $0.close(WebSocketSession.CloseCode.restart, "the node is draining") }
    }

    /// Sends the close frame and gives the client a moment to answer it.
    func close(_ code: UInt16, _ reason: String) {
        guard closing == .open, let context else { return }
        closing = .sent
        hub.metrics.socketDisconnects.with("\(code)").increment()
        _ = hub.queueChanged(by: -queue.bytes)
        queue = OutgoingQueue(limitBytes: limits.socketQueueBytes)
        var data = context.channel.allocator.buffer(capacity: 2 + reason.utf8.count)
        data.writeInteger(code)
        data.writeString(reason)
        context.writeAndFlush(
            wrapOutboundOut(ServerFrame(.connectionClose, data.readableBytesView).bytes), promise: nil)
        after(milliseconds: limits.closeMilliseconds) { $0.context?.close(promise: nil) }
    }

    private func closeReceived(_ frame: WebSocketFrame) {
        guard let context else { return }
        guard closing == .open else { return context.close(promise: nil) }
        var data = frame.unmaskedData
        let length = data.readableBytes
        let code = data.readInteger(as: UInt16.self)
        // RFC 6455 §7.4: no code at all, or one that may be sent.
        guard length == 0 || code.map(WebSocketSession.CloseCode.maySend) == true else {
            return close(1002, "bad close code")
        }
        closing = .sent
        hub.metrics.socketDisconnects.with(code.map { 1000..<5000 ~= $0 ? "\($0)" : "other" } ?? "1005").increment()
        // The same code goes back (RFC 6455 §5.5.1).
        var answer = context.channel.allocator.buffer(capacity: 2)
        if let code { answer.writeInteger(code) }
        let bound = NIOLoopBound(context, eventLoop: context.eventLoop)
        context.writeAndFlush(wrapOutboundOut(ServerFrame(.connectionClose, answer.readableBytesView).bytes))
            .whenComplete { _ in bound.value.close(promise: nil) }
    }

    func after(milliseconds: Int64, _ body: @escaping @Sendable (SocketHandler) -> Void) {
        guard let context else { return }
        let bound = NIOLoopBound(self, eventLoop: context.eventLoop)
        context.eventLoop.scheduleTask(in: .milliseconds(milliseconds)) { body(bound.value) }
    }
}
