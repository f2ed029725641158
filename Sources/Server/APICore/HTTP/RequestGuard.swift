import HTTPTypes
package import NIOCore
import NIOHTTP1
import NIOHTTP2
package import NIOHTTPTypes
import NIOSSL
import Telemetry

/// Stands before Hummingbird in each connection, and in each stream of HTTP/2: answers what the HTTP parser refuses
/// with a problem document, and ends requests that take longer than `requestSeconds`, whether their body does not
/// arrive or their answer does not. An answer that has begun may take longer, as long as it goes on. Whoever refuses a
/// request on its way to the router sends the `Problem` here as an event.
package final class RequestGuard: ChannelDuplexHandler, RemovableChannelHandler {
    package typealias InboundIn = HTTPRequestPart
    package typealias InboundOut = HTTPRequestPart
    package typealias OutboundIn = HTTPResponsePart
    package typealias OutboundOut = HTTPResponsePart

    /// The event with which a response asks for `Answer.keepAlive`.
    struct KeepAlive: Sendable {
        let bytes: [UInt8]
    }

    /// The event with which a response gets the shorter silence limit of conversation tokens.
    struct VisitorReads: Sendable {}

    private let limits: APILimits
    private let isSecure: Bool
    private let isStream: Bool
    private let requiresLoopbackHost: Bool
    /// Requests read, or being read, and not answered.
    private var outstanding = 0
    private var isReading = false
    private var isBodyStreamed = false
    private var hasBegunAnswer = false
    /// The answer that has begun is the connection's last.
    private var isLastAnswer = false
    /// This handler has had the last word: what others write is dropped.
    private var hasEnded = false
    /// When the connection or the request came, or its answer last went on.
    private var since = NIODeadline.now()
    private var answerBegan = NIODeadline.distantFuture
    /// What is done for this client alone.
    private var watch: ClientWatch?
    private var isClientGone = false
    private var keepAlive: KeepAlive?
    private var isForVisitor = false
    /// One timer a connection, set again only when it fires: requests come and go without touching it. Streams have
    /// none: they are told when to look at the time.
    private var timer: Scheduled<Void>?

    /// - Parameters:
    ///   - isSecure: whether answers go out under TLS.
    ///   - isStream: of HTTP/2; `StreamRules` and `ConnectionGuard` then see to what ends it.
    package init(limits: APILimits, isSecure: Bool, isStream: Bool = false, requiresLoopbackHost: Bool = false) {
        self.limits = limits
        self.isSecure = isSecure
        self.isStream = isStream
        self.requiresLoopbackHost = requiresLoopbackHost
    }

    package func handlerRemoved(context: ChannelHandlerContext) { timer?.cancel() }

    package func channelInactive(context: ChannelHandlerContext) {
        timer?.cancel()
        clientIsGone()
        context.fireChannelInactive()
    }

    // MARK: The client

    package func triggerUserOutboundEvent(context: ChannelHandlerContext, event: Any, promise: EventLoopPromise<Void>?)
    {
        if let watch = event as? ClientWatch {
            self.watch = watch
            if isClientGone { clientIsGone() }
            promise?.succeed()
            return
        }
        if let refusal = event as? Problem { return finish(context, refusal) }
        if let event = event as? StreamedBody.Event {
            isBodyStreamed = event == .began && isReading
            if event == .ended, isReading || hasEnded { promise?.fail(ChannelError.eof) } else { promise?.succeed() }
            return
        }
        if let event = event as? KeepAlive {
            keepAlive = event
            promise?.succeed()
            return
        }
        if event is VisitorReads {
            isForVisitor = true
            if let socket = isStream ? context.channel.parent : context.channel {
                ReaderMemory.limitKernelBuffer(of: socket)
            }
            promise?.succeed()
            return
        }
        context.triggerUserOutboundEvent(event, promise: promise)
    }

    package func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        // Whoever closes the connection is first seen to send nothing more.
        if case .inputClosed? = event as? ChannelEvent { clientIsGone() }
        if event is TimeCheck { return timeUp(context) }
        if let shortage = event as? ConnectionShortage, outstanding == 0, since <= shortage.idleSince {
            return context.close(promise: nil)
        }
        context.fireUserInboundEventTriggered(event)
    }

    private func clientIsGone() {
        isClientGone = true
        // Cancelling closes the input, which leads here again.
        let watch = watch
        self.watch = nil
        watch?.clientIsGone()
    }

    // MARK: Requests

    package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !hasEnded else { return }
        switch unwrapInboundIn(data) {
        case .head(let request):
            if requiresLoopbackHost, !Self.isLoopback(request.authority) {
                return finish(context, Problem(.forbidden, "the Host header must be 127.0.0.1, localhost or [::1]"))
            }
            if outstanding == 0 { since = .now() }
            outstanding += 1
            isReading = true
            if timer == nil, !isStream { setTimer(context, in: shortestLimit) }
        case .body: if isBodyStreamed { since = .now() }
        case .end: isReading = false
        }
        context.fireChannelRead(data)
    }

    private static func isLoopback(_ authority: String?) -> Bool {
        guard let authority = authority?.lowercased() else { return false }
        return ["127.0.0.1", "localhost", "[::1]"].contains { host in
            authority == host || authority.hasPrefix("\(host):") && UInt16(authority.dropFirst(host.count + 1)) != nil
        }
    }

    package func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard !hasEnded else {
            promise?.fail(ChannelError.ioOnClosedChannel)
            return
        }
        switch unwrapOutboundIn(data) {
        case .head(let head):
            guard head.status.kind != .informational else { break }
            hasBegunAnswer = true
            isBodyStreamed = false
            isLastAnswer = !isStream && head.headerFields[.connection] == "close"
            since = .now()
            answerBegan = since
        case .body: since = .now()
        case .end:
            hasBegunAnswer = false
            watch = nil
            keepAlive = nil
            isForVisitor = false
            outstanding -= 1
            since = .now()
            if isLastAnswer { return writeLast(context, data, promise) }
        }
        context.write(data, promise: promise)
    }

    /// The client may still be sending: it gets a moment to read the answer before the connection is reset.
    private func writeLast(_ context: ChannelHandlerContext, _ data: NIOAny, _ promise: EventLoopPromise<Void>?) {
        let written = promise ?? context.eventLoop.makePromise(of: Void.self)
        let (channel, linger) = (context.channel, TimeAmount.milliseconds(limits.lingerMilliseconds))
        written.futureResult.whenSuccess {
            channel.eventLoop.scheduleTask(in: linger) { channel.close(promise: nil) }
        }
        context.write(data, promise: written)
    }

    // MARK: Time

    private func setTimer(_ context: ChannelHandlerContext, in time: TimeAmount) {
        let bound = NIOLoopBound((self, context), eventLoop: context.eventLoop)
        timer = context.eventLoop.scheduleTask(in: time) {
            let (handler, context) = bound.value
            handler.timeUp(context)
        }
    }

    private func timeUp(_ context: ChannelHandlerContext) {
        timer = nil
        guard outstanding > 0, !hasEnded else { return }
        // A client that has stopped reading gets none, and reaches the limit on silence.
        if let keepAlive, hasBegunAnswer, context.channel.isWritable,
            since + .milliseconds(limits.streamHeartbeatSeconds * 500) <= .now()
        {
            since = .now()
            context.writeAndFlush(wrapOutboundOut(.body(ByteBuffer(bytes: keepAlive.bytes))), promise: nil)
        }
        guard end <= .now() else {
            if !isStream { setTimer(context, in: min(end - .now(), shortestLimit)) }
            return
        }
        if isReading {
            finish(context, Problem(.requestTimeout, "the body did not arrive within \(limits.requestSeconds) s"))
        } else {
            finish(context, Problem(.outcomeUnknown, "the request timed out"))
        }
    }

    /// When the request has taken too long.
    private var end: NIODeadline {
        guard !hasBegunAnswer else {
            let seconds = min(limits.streamSilenceSeconds, isForVisitor ? limits.visitorSilenceSeconds : .max)
            let silence = since + .seconds(seconds)
            return keepAlive == nil ? min(silence, answerBegan + .seconds(limits.streamSeconds)) : silence
        }
        return since + .seconds(limits.requestSeconds + (watch?.extendsTimeout == true ? limits.modelSeconds : 0))
    }

    /// The timer must not sleep past a limit that begins to hold meanwhile.
    private var shortestLimit: TimeAmount {
        .seconds(
            min(limits.requestSeconds, limits.streamSilenceSeconds, limits.streamSeconds, limits.streamHeartbeatSeconds)
        )
    }

    // MARK: Errors

    package func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard !hasEnded else { return }
        // A broken connection, or a request that is being answered: not for this handler.
        guard !Self.isOfConnection(error), !hasBegunAnswer, outstanding == 0 || isReading else {
            return context.fireErrorCaught(error)
        }
        guard case .headerOverflow? = error as? HTTPParserError else {
            return finish(context, Problem(.badRequest, "malformed HTTP request"))
        }
        let limit = "the limit is \(limits.headerBytes) bytes and \(limits.headerFields) fields"
        finish(context, Problem(.headersTooLarge, limit))
    }

    /// Whether what carries HTTP is broken, so that no answer would arrive.
    private static func isOfConnection(_ error: any Error) -> Bool {
        error is IOError || error is ChannelError || error is NIOSSLError || error is BoringSSLError
            || error is NIOHTTP2Errors.StreamClosed
    }

    private func finish(_ context: ChannelHandlerContext, _ problem: Problem) {
        guard !hasBegunAnswer else { return context.close(promise: nil) }
        hasEnded = true
        var random = SystemRandomNumberGenerator()
        let requestID = RequestID.random(using: &random).rawValue
        var answer = problem.answer(instance: "", requestID: requestID)
        answer.headers[.requestID] = requestID
        SecurityHeaders.add(to: &answer.headers, isSecure: isSecure)
        answer.headers[.connection] = "close"
        answer.headers[.contentLength] = String(answer.body.count)
        let head = HTTPResponse(status: .init(code: answer.status), headerFields: answer.headers)
        context.write(wrapOutboundOut(.head(head)), promise: nil)
        context.write(wrapOutboundOut(.body(ByteBuffer(bytes: answer.body))), promise: nil)
        guard !isStream else { return context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil) }
        let bound = NIOLoopBound(context, eventLoop: context.eventLoop)
        context.writeAndFlush(wrapOutboundOut(.end(nil))).whenComplete { _ in bound.value.close(promise: nil) }
    }
}
