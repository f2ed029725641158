import Glibc
import NIOCore
import NIOHTTP1

/// One client's connection: reads requests and plays the steps that answer them, one request after the other.
final class Connection: ChannelInboundHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = ByteBuffer

    private let responder: Responder
    private var incoming: Request?
    /// Requests that came before the last one was answered.
    private var waiting = CircularBuffer<Request>()
    private var current: Responder.Exchange?
    private var steps: ArraySlice<Step> = []
    private var staysOpen = true
    private var timer: Scheduled<Void>?

    init(_ responder: Responder) {
        self.responder = responder
    }

    // MARK: in

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head):
            incoming = Request(head: head, body: ByteBuffer())
            if head.headers.contains(name: "expect") {
                context.writeAndFlush(
                    wrapOutboundOut(ByteBuffer(string: "HTTP/1.1 100 Continue\r\n\r\n")), promise: nil)
            }
        case .body(var bytes): receive(&bytes)
        case .end:
            guard let request = incoming else { return }
            incoming = nil
            guard current != nil else { return answer(request, context) }
            waiting.append(request)
            if waiting.count > Limits.waitingRequests { context.close(promise: nil) }
        }
    }

    private func receive(_ bytes: inout ByteBuffer) {
        guard var request = incoming, !request.isTooLong else { return }
        incoming = nil
        if request.body.readableBytes + bytes.readableBytes > Limits.bodyBytes {
            // What follows is read and forgotten, so that the client comes to read the answer.
            request.isTooLong = true
            request.body = ByteBuffer()
        } else if request.body.readableBytes == 0 {
            request.body = bytes
        } else {
            request.body.writeBuffer(&bytes)
        }
        incoming = request
    }

    func channelInactive(context: ChannelHandlerContext) {
        timer?.cancel()
        finish(isCancelled: true)
        waiting.removeAll()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

    // MARK: out

    private func answer(_ request: Request, _ context: ChannelHandlerContext) {
        let exchange = responder.respond(to: request)
        current = exchange
        steps = exchange.steps[...]
        staysOpen = request.head.isKeepAlive
        play(context)
    }

    private func play(_ context: ChannelHandlerContext) {
        while let step = steps.popFirst() {
            switch step {
            case .send(let buffer): context.write(wrapOutboundOut(buffer), promise: nil)
            case .pause(let milliseconds): return playOn(context, after: milliseconds)
            case .trickle(var buffer, let milliseconds):
                guard let byte = buffer.readSlice(length: 1) else { continue }
                context.write(wrapOutboundOut(byte), promise: nil)
                steps = [.trickle(buffer, everyMilliseconds: milliseconds)] + steps
                return playOn(context, after: milliseconds)
            case .flood(let buffer):
                steps = [step]
                return context.writeAndFlush(wrapOutboundOut(buffer)).assumeIsolated().whenSuccess {
                    // Not at once: the other connections need the thread too.
                    self.playOn(context, after: 1)
                }
            case .hold: return context.flush()
            case .close: return close(context)
            case .reset:
                let end = linger(l_onoff: 1, l_linger: 0)
                _ = (context.channel as? any SocketOptionProvider)?.setSoLinger(end)
                finish(isCancelled: false)
                return context.close(promise: nil)
            }
        }
        guard staysOpen else { return close(context) }
        // Before the client can read the answer and ask for the count.
        finish(isCancelled: false)
        context.flush()
        if let next = waiting.popFirst() { answer(next, context) }
    }

    private func playOn(_ context: ChannelHandlerContext, after milliseconds: Int) {
        context.flush()
        timer = context.eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(Int64(milliseconds))) {
            self.play(context)
        }
    }

    /// Once everything has been written.
    private func close(_ context: ChannelHandlerContext) {
        finish(isCancelled: false)
        context.writeAndFlush(wrapOutboundOut(ByteBuffer())).assumeIsolated().whenComplete { _ in
            context.close(promise: nil)
        }
    }

    private func finish(isCancelled: Bool) {
        guard let exchange = current else { return }
        current = nil
        guard let ticket = exchange.ticket else { return }
        ticket.provider.end(ticket, isRefused: exchange.isRefused, isCancelled: isCancelled)
    }
}
