import NIOCore

/// A WebSocket client that subscribes to all tasks and notes what arrives. It does no more than it must: thousands of
/// them share the machine with the nodes that are measured.
final class EventClient: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let key: String
    private let arrivals: EventArrivals
    private var received = ByteBuffer()
    private var isOpen = false

    init(key: String, arrivals: EventArrivals) {
        self.key = key
        self.arrivals = arrivals
    }

    func channelActive(context: ChannelHandlerContext) {
        let handshake = """
            GET /api/v1/ws HTTP/1.1\r
            Host: localhost\r
            Authorization: Bearer \(key)\r
            Upgrade: websocket\r
            Connection: Upgrade\r
            Sec-WebSocket-Version: 13\r
            Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r
            \r

            """
        context.writeAndFlush(wrapOutboundOut(ByteBuffer(string: handshake)), promise: nil)
    }

    func channelInactive(context: ChannelHandlerContext) { arrivals.clientClosed() }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var part = unwrapInboundIn(data)
        received.writeBuffer(&part)
        if !isOpen { readAnswer(context) }
        while isOpen, let frame = readFrame() {
            switch frame.opcode {
            case 1: arrivals.take(frame.payload)
            case 8: context.close(promise: nil)
            case 9: send(10, frame.payload, context)
            default: break
            }
        }
        // An empty one holds no memory.
        if received.readableBytes == 0 { received = ByteBuffer() }
    }

    private func readAnswer(_ context: ChannelHandlerContext) {
        let bytes = received.readableBytesView
        guard let end = bytes.firstRange(of: Array("\r\n\r\n".utf8)) else { return }
        guard bytes.starts(with: Array("HTTP/1.1 101 ".utf8)) else { return context.close(promise: nil) }
        received.moveReaderIndex(to: end.upperBound)
        isOpen = true
        send(1, ByteBuffer(string: #"{"type":"subscribe","channel":"tasks"}"#), context)
    }

    /// A whole frame, if it is there. Servers do not mask (RFC 6455 §5.1).
    private func readFrame() -> (opcode: UInt8, payload: ByteBuffer)? {
        let start = received.readerIndex
        guard let first = received.getInteger(at: start, as: UInt8.self),
            let short = received.getInteger(at: start + 1, as: UInt8.self)
        else { return nil }
        var (headBytes, length) = (2, Int(short))
        if short == 126 {
            guard let long = received.getInteger(at: start + 2, as: UInt16.self) else { return nil }
            (headBytes, length) = (4, Int(long))
        } else if short == 127 {
            guard let long = received.getInteger(at: start + 2, as: UInt64.self) else { return nil }
            (headBytes, length) = (10, Int(clamping: long))
        }
        guard received.readableBytes - headBytes >= length,
            let payload = received.getSlice(at: start + headBytes, length: length)
        else { return nil }
        received.moveReaderIndex(forwardBy: headBytes + length)
        return (first & 15, payload)
    }

    /// Under a mask of zeros, which changes nothing.
    private func send(_ opcode: UInt8, _ payload: ByteBuffer, _ context: ChannelHandlerContext) {
        precondition(payload.readableBytes < 126, "what is sent here is short")
        var frame = ByteBuffer(bytes: [0x80 | opcode, 0x80 | UInt8(payload.readableBytes), 0, 0, 0, 0])
        frame.writeImmutableBuffer(payload)
        context.writeAndFlush(wrapOutboundOut(frame), promise: nil)
    }
}
