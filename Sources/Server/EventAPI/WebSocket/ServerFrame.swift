import NIOCore
import NIOWebSocket

/// A whole, unmasked WebSocket frame (RFC 6455 §5.2). An event is framed once, for all the sockets that get it.
struct ServerFrame {
    let bytes: ByteBuffer

    init(_ opcode: WebSocketOpcode, _ payload: some Collection<UInt8>) {
        var bytes: ByteBuffer = ByteBufferAllocator().buffer(capacity: payload.count + 10)
        bytes.writeInteger(0x80 | UInt8(webSocketOpcode: opcode))
        switch payload.count {
        case ..<126: bytes.writeInteger(UInt8(payload.count))
        case ...Int(UInt16.max): bytes.writeMultipleIntegers(UInt8(126), UInt16(payload.count))
        default: bytes.writeMultipleIntegers(UInt8(127), UInt64(payload.count))
        }
        bytes.writeBytes(payload)
        self.bytes = bytes
    }

    init(text: [UInt8]) { self.init(.text, text) }
}
