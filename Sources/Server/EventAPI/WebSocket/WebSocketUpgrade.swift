import APICore
import Access
import Digests
import FoundationEssentials
import HTTPTypes
import HummingbirdCore
import Logging
import NIOCore
import NIOHTTP1
import NIOHTTPTypes
import NIOHTTPTypesHTTP1
import NIOWebSocket
import TextEncoding

/// Turns a connection into a WebSocket (RFC 6455 §4.2) when a request asks for it and the gate lets it; everything else
/// goes on to the router. NIO's own upgrader is no choice: it drops requests that it does not upgrade.
///
/// The request is held until its last part has come, so that the HTTP decoder has nothing left to say when it goes. The
/// decision is immediate, unless the log is asked about a ticket or the policy about a caller; nobody sends more before
/// the answer.
final class WebSocketUpgrade: ChannelDuplexHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPRequestPart
    typealias InboundOut = HTTPRequestPart
    typealias OutboundIn = HTTPResponsePart
    typealias OutboundOut = HTTPResponsePart

    static let subprotocol = "amas.v1.json"

    private let gate: SocketGate
    private let hub: Hub
    private let proxies: TrustedProxies
    private let limits: APILimits
    /// Requests passed on and not answered.
    private var outstanding = 0
    private var admitted: Handshake?
    /// Whether the log is being asked about a ticket, or the policy about a caller.
    private var isIdentifying = false

    /// A request that will become a WebSocket.
    private struct Handshake {
        var head: HTTPRequest
        var origin: Origin
        var applicant: SocketGate.Applicant
    }

    init(gate: SocketGate, hub: Hub, proxies: TrustedProxies, limits: APILimits) {
        self.gate = gate
        self.hub = hub
        self.proxies = proxies
        self.limits = limits
    }

    func channelInactive(context: ChannelHandlerContext) {
        admitted = nil
        isIdentifying = false
        context.fireChannelInactive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isIdentifying else { return context.close(promise: nil) }
        switch unwrapInboundIn(data) {
        case .head(let head):
            if outstanding == 0, gate.isSocketPath(head) {
                let origin = Origin(of: head, peer: context.remoteAddress, behind: proxies)
                switch gate.admit(head, from: origin) {
                case .applicant(let applicant):
                    admitted = Handshake(head: head, origin: origin, applicant: applicant)
                    return
                case .refused(let problem): return refuse(context, problem)
                case .declined: break
                }
            }
            outstanding += 1
        case .body:
            if let handshake = admitted {
                // A handshake has no body; the router says so.
                admitted = nil
                decline(context, handshake)
            }
        case .end:
            if let handshake = admitted {
                admitted = nil
                if case .known(let principal) = handshake.applicant, !gate.asksPolicy {
                    return admit(context, handshake, principal)
                }
                return identify(context, handshake)
            }
        }
        context.fireChannelRead(data)
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        if case .end = unwrapOutboundIn(data) { outstanding -= 1 }
        context.write(data, promise: promise)
    }

    /// `RequestGuard` answers, and reads nothing more.
    private func refuse(_ context: ChannelHandlerContext, _ problem: Problem) {
        context.triggerUserOutboundEvent(problem, promise: nil)
    }

    /// The router answers the request after all.
    private func decline(_ context: ChannelHandlerContext, _ handshake: Handshake) {
        outstanding += 1
        context.fireChannelRead(wrapInboundOut(.head(handshake.head)))
    }

    private func identify(_ context: ChannelHandlerContext, _ handshake: Handshake) {
        isIdentifying = true
        let (gate, loop) = (gate, context.eventLoop)
        let (applicant, head, origin) = (handshake.applicant, handshake.head, handshake.origin)
        let bound = NIOLoopBound((self, context, handshake), eventLoop: loop)
        Task {
            let principal = await gate.identify(applicant, head, from: origin)
            loop.execute {
                let (handler, context, handshake) = bound.value
                handler.identified(context, handshake, principal)
            }
        }
    }

    private func identified(_ context: ChannelHandlerContext, _ handshake: Handshake, _ principal: Principal?) {
        // The client may have gone meanwhile.
        guard isIdentifying else { return }
        isIdentifying = false
        if let principal { return admit(context, handshake, principal) }
        decline(context, handshake)
        context.fireChannelRead(wrapInboundOut(.end(nil)))
        context.fireChannelReadComplete()
    }

    private func admit(_ context: ChannelHandlerContext, _ handshake: Handshake, _ principal: Principal) {
        do throws(Problem) {
            let place = try gate.enter(principal)
            upgrade(context, handshake, principal, place)
        } catch {
            guard case .bearer = handshake.applicant, error.code == .rateLimited else { return refuse(context, error) }
            // A browser does not tell its page why there is no socket, only why one was closed.
            let socket = upgrade(context, handshake, principal, nil)
            socket.close(WebSocketSession.CloseCode.tooMany, error.detail ?? "")
        }
    }

    @discardableResult
    private func upgrade(
        _ context: ChannelHandlerContext, _ handshake: Handshake, _ principal: Principal, _ place: SocketGate.Place?
    ) -> SocketHandler {
        let head = handshake.head
        guard let shard = hub.shard(of: context.eventLoop), let key = head.headerFields[.secWebSocketKey] else {
            preconditionFailure("the gate has checked the key, and every loop of the server has a shard")
        }
        var response = HTTPResponse(status: .switchingProtocols)
        response.headerFields[.upgrade] = "websocket"
        response.headerFields[.connection] = "Upgrade"
        response.headerFields[.secWebSocketAccept] = Self.accept(key)
        let offered = (head.headerFields[.secWebSocketProtocol] ?? "").split(separator: ",").map(\.trimmed)
        if offered.contains(Self.subprotocol) { response.headerFields[.secWebSocketProtocol] = Self.subprotocol }
        context.writeAndFlush(wrapOutboundOut(.head(response)), promise: nil)
        hub.opened()
        let socket = SocketHandler(
            hub: hub, shard: shard, gate: gate, place: place, principal: principal, origin: handshake.origin)
        do {
            try replaceHandlers(context, socket)
        } catch {
            hub.logger.error("WebSocket upgrade failed", metadata: ["error": "\(error)"])
            // Once in the pipeline the socket says itself when it is gone.
            if socket.context == nil { hub.closed() }
            context.close(promise: nil)
        }
        return socket
    }

    /// Frames in front, HTTP out; what Hummingbird has at the end of the pipeline stays and hears nothing any more.
    private func replaceHandlers(_ context: ChannelHandlerContext, _ socket: SocketHandler) throws {
        let pipeline = context.pipeline.syncOperations
        let decoder = try pipeline.context(handlerType: ByteToMessageHandler<HTTPRequestDecoder>.self)
        let http = [
            try pipeline.context(handlerType: HTTPConnectionStateHandler.self),
            try pipeline.context(handlerType: RequestGuard.self),
            try pipeline.context(handlerType: HTTP1ToHTTPServerCodec.self),
            try pipeline.context(handlerType: HTTPResponseEncoder.self),
            decoder,
        ]
        let frames: [any ChannelHandler] = [
            ByteToMessageHandler(WebSocketFrameDecoder(maxFrameSize: limits.socketMessageBytes)),
            FrameRules(),
            NIOWebSocketFrameAggregator(
                minNonFinalFragmentSize: 0, maxAccumulatedFrameCount: limits.socketFragments,
                maxAccumulatedFrameSize: limits.socketMessageBytes),
            socket,
        ]
        try pipeline.addHandlers(frames, position: .before(decoder.handler))
        for handler in http { pipeline.removeHandler(context: handler, promise: nil) }
        pipeline.removeHandler(context: context, promise: nil)
    }

    /// RFC 6455 §4.2.2, 5.4.
    static func accept(_ key: String) -> String {
        Data(Digest.sha1(Array("\(key)258EAFA5-E914-47DA-95CA-C5AB0DC85B11".utf8))).base64EncodedString()
    }
}
