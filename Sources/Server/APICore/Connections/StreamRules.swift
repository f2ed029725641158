import HTTPTypes
import NIOCore
import NIOHTTP1
import NIOHTTP2
import NIOHTTPTypes
import NIOHTTPTypesHTTP2

/// What one request and its answer are held to over HTTP/2, beside what `RequestGuard` sees to.
final class StreamRules: ChannelDuplexHandler {
    typealias InboundIn = HTTPRequestPart
    typealias InboundOut = HTTPRequestPart
    typealias OutboundIn = HTTPResponsePart
    typealias OutboundOut = HTTPResponsePart

    /// They speak of a connection, which HTTP/2 does without (RFC 9113 §8.2.2).
    private static let forbidden: [HTTPField.Name] = [.connection, .transferEncoding, .upgrade]

    private let limits: APILimits
    private let condition: ServerCondition
    private var hasRequestEnded = false
    /// When the last part of the answer was handed over.
    private var answeredAt: NIODeadline?

    init(limits: APILimits, condition: ServerCondition) {
        self.limits = limits
        self.condition = condition
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head):
            guard head.headerFields.count <= limits.headerFields else {
                return context.fireErrorCaught(HTTPParserError.headerOverflow)
            }
        case .body: break
        case .end: hasRequestEnded = true
        }
        context.fireChannelRead(data)
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        switch unwrapOutboundIn(data) {
        case .head(var head):
            for name in Self.forbidden { head.headerFields[name] = nil }
            context.write(wrapOutboundOut(.head(head)), promise: promise)
            if condition.isLeaving { leave(context) }
        case .body: context.write(data, promise: promise)
        case .end: end(context, data, promise)
        }
    }

    /// HTTP/1 closes its connection with each answer then.
    private func leave(_ context: ChannelHandlerContext) {
        let connection = context.channel.parent
        context.eventLoop.execute { connection?.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent()) }
    }

    private func end(_ context: ChannelHandlerContext, _ data: NIOAny, _ promise: EventLoopPromise<Void>?) {
        answeredAt = .now()
        guard !hasRequestEnded else { return context.write(data, promise: promise) }
        // The client may still be sending what nobody reads: once it has the answer it gets a moment to end, and is
        // then asked to stop (RFC 9113 §8.1).
        let written = promise ?? context.eventLoop.makePromise(of: Void.self)
        let (loop, linger) = (context.eventLoop, TimeAmount.milliseconds(limits.lingerMilliseconds))
        let bound = NIOLoopBound((self, context), eventLoop: loop)
        written.futureResult.whenSuccess {
            loop.scheduleTask(in: linger) {
                let (rules, context) = bound.value
                rules.stopClient(context)
            }
        }
        context.write(data, promise: written)
    }

    private func stopClient(_ context: ChannelHandlerContext) {
        guard !hasRequestEnded, context.channel.isActive else { return }
        context.triggerUserOutboundEvent(NIOHTTP2FramePayloadToHTTPEvent.reset(code: .noError), promise: nil)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is TimeCheck, let answeredAt, answeredAt + .seconds(limits.streamSilenceSeconds) <= .now() {
            // The client does not take what it has asked for.
            return context.close(promise: nil)
        }
        context.fireUserInboundEventTriggered(event)
    }
}
