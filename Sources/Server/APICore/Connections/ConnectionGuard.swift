import NIOCore
import NIOHTTP2

/// Tells the handlers of a stream to look at the time. One timer serves all streams of a connection: they come and go
/// with each request.
struct TimeCheck: Sendable {}

/// Stands behind the frames of an HTTP/2 connection: lets time pass for its streams, and ends it when it has been idle,
/// when the client has broken the protocol, and when the node leaves.
final class ConnectionGuard: ChannelInboundHandler, NIOHTTP2FrameDelegate {
    typealias InboundIn = HTTP2Frame
    typealias OutboundOut = HTTP2Frame

    private let limits: APILimits
    private var context: ChannelHandlerContext?
    private var clock: RepeatedTask?
    private var streams: [ObjectIdentifier: any Channel] = [:]
    private var lastStream = HTTP2StreamID.rootStream
    private var idleSince = NIODeadline.now()
    /// The client knows that no further stream will be served.
    private var isLeaving = false
    /// The client has been told that it broke the protocol.
    private var isBroken = false

    init(limits: APILimits) {
        self.limits = limits
    }

    // MARK: Life

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        let bound = NIOLoopBound(self, eventLoop: context.eventLoop)
        // Often enough for the shortest limit that is looked at then.
        let seconds = min(limits.idleSeconds, limits.requestSeconds, limits.streamSilenceSeconds)
        let period = TimeAmount.milliseconds(seconds * 1000 / 4)
        clock = context.eventLoop.scheduleRepeatedTask(initialDelay: period, delay: period) { _ in
            bound.value.checkTime()
        }
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        clock?.cancel()
        self.context = nil
    }

    func channelInactive(context: ChannelHandlerContext) {
        clock?.cancel()
        context.fireChannelInactive()
    }

    /// What is of the connection itself has been seen to.
    func channelRead(context: ChannelHandlerContext, data: NIOAny) {}

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        switch event {
        case is ChannelShouldQuiesceEvent: leave()
        case let shortage as ConnectionShortage: if streams.isEmpty, idleSince <= shortage.idleSince { leave() }
        // A client that sends nothing more cannot take anything more either: it would have to make room.
        case ChannelEvent.inputClosed: context.close(promise: nil)
        default: context.fireUserInboundEventTriggered(event)
        }
    }

    /// An error of one stream ends that stream only.
    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if isBroken { context.close(promise: nil) }
    }

    func wroteFrame(_ frame: HTTP2Frame) {
        if case .goAway(_, let code, _) = frame.payload, code != .noError { isBroken = true }
    }

    // MARK: Streams

    func opened(_ stream: any Channel) {
        let id = ObjectIdentifier(stream)
        streams[id] = stream
        if let number = try? stream.syncOptions?.getOption(HTTP2StreamChannelOptions.streamID) { lastStream = number }
        let bound = NIOLoopBound(self, eventLoop: stream.eventLoop)
        stream.closeFuture.whenComplete { _ in bound.value.closed(id) }
    }

    private func closed(_ id: ObjectIdentifier) {
        streams[id] = nil
        guard streams.isEmpty else { return }
        idleSince = .now()
        if isLeaving { context?.close(promise: nil) }
    }

    private func checkTime() {
        if streams.isEmpty && idleSince + .seconds(limits.idleSeconds) <= .now() { return leave() }
        for stream in streams.values { stream.pipeline.fireUserInboundEventTriggered(TimeCheck()) }
    }

    /// What is under way is finished. Of what the client has begun meanwhile it knows that nobody has looked at it.
    private func leave() {
        guard let context, !isLeaving else { return }
        isLeaving = true
        let farewell = HTTP2Frame.FramePayload.goAway(lastStreamID: lastStream, errorCode: .noError, opaqueData: nil)
        context.writeAndFlush(wrapOutboundOut(HTTP2Frame(streamID: .rootStream, payload: farewell)), promise: nil)
        if streams.isEmpty { context.close(promise: nil) }
    }
}
