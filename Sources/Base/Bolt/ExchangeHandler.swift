import NIOCore
import NIOSSL

/// Runs one round trip at a time. Any failure closes the connection, which rolls back an open transaction.
final class ExchangeHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    enum Expectation: Sendable {
        case version(offered: [BoltVersion], EventLoopPromise<BoltVersion>)
        case results(requests: Int, EventLoopPromise<[[BoltRecord]]>)
    }

    private var reader: ResponseReader
    private var expectation: Expectation?
    private var timer: Scheduled<Void>?
    private var failure: BoltError?

    init(limits: BoltLimits) { reader = ResponseReader(limits: limits) }

    func send(_ bytes: ByteBuffer, on channel: any Channel, expecting: Expectation, until deadline: NIODeadline) {
        precondition(expectation == nil, "a connection has one user at a time")
        expectation = expecting
        if let failure { return fail(failure, channel) }
        timer = channel.eventLoop.assumeIsolated().scheduleTask(deadline: deadline) { self.fail(.timeout, channel) }
        channel.writeAndFlush(bytes, promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        do throws(BoltError) {
            try reader.append(Self.unwrapInboundIn(data))
            switch expectation {
            case .version(let offered, let promise):
                if let version = try reader.version(offered: offered) { succeed(promise, version) }
            case .results(let requests, let promise):
                if let results = try reader.results(requests: requests) { succeed(promise, results) }
            case nil: break
            }
        } catch {
            fail(error, context.channel)
        }
    }

    func channelInactive(context: ChannelHandlerContext) {
        fail(.unavailable("the server closed the connection"), context.channel)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { fail(BoltError(error), context.channel) }

    private func succeed<Value: Sendable>(_ promise: EventLoopPromise<Value>, _ value: Value) {
        timer?.cancel()
        (expectation, timer) = (nil, nil)
        promise.succeed(value)
    }

    func fail(_ error: BoltError, _ channel: any Channel) {
        let (waiting, isFirst) = (expectation, failure == nil)
        timer?.cancel()
        (expectation, timer, failure) = (nil, nil, failure ?? error)
        if isFirst { channel.close(promise: nil) }
        switch waiting {
        case .version(_, let promise): promise.fail(error)
        case .results(_, let promise): promise.fail(error)
        case nil: break
        }
    }
}

extension BoltError {
    init(_ error: any Error) {
        switch error {
        case let error as BoltError: self = error
        case let error as IOError: self = .unavailable(error.systemMessage)
        case ChannelError.connectTimeout: self = .timeout
        case NIOSSLError.uncleanShutdown: self = .unavailable("the server closed the connection")
        case NIOSSLError.handshakeFailed:
            let isUntrusted = "\(error)".contains("CERTIFICATE_VERIFY_FAILED")
            self = .tls(isUntrusted ? "the server's certificate is not trusted" : "the server may not use TLS")
        case let error as NIOSSLExtraError where error == .failedToValidateHostname: self = .wrongCertificateName
        default: self = .unavailable("the connection failed")
        }
    }

    static let wrongCertificateName = BoltError.tls("the server's certificate is for another host")
}
