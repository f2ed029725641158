import NIOCore
import NIOEmbedded
import NIOWebSocket
import Testing

@testable import EventAPI

@Suite("WebSocket frames")
struct ServerFrameTests {
    @Test("a frame of any length has the bytes of SwiftNIO's encoder", arguments: [0, 125, 126, 65_535, 65_536])
    func lengths(count: Int) throws {
        let payload = (0..<count).map { UInt8(truncatingIfNeeded: $0) }
        let channel = EmbeddedChannel(handler: WebSocketFrameEncoder())
        try channel.writeOutbound(WebSocketFrame(fin: true, opcode: .text, data: ByteBuffer(bytes: payload)))
        var expected = ByteBuffer()
        while let part = try channel.readOutbound(as: ByteBuffer.self) { expected.writeImmutableBuffer(part) }
        #expect(ServerFrame(text: payload).bytes == expected)
    }
}
