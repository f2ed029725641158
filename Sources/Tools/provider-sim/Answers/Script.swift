import NIOCore
import NIOHTTP1

/// One thing that happens on a connection.
enum Step {
    case send(ByteBuffer)
    case pause(milliseconds: Int)
    /// A byte at a time.
    case trickle(ByteBuffer, everyMilliseconds: Int)
    /// Again and again until the client goes away.
    case flood(ByteBuffer)
    /// Nothing, until the client goes away.
    case hold
    case close
    /// Closes without an orderly end.
    case reset
}

/// Turns an answer into what happens on the connection.
struct Script {
    private var steps: [Step] = []
    /// Not yet a step: what no pause divides is sent at once.
    private var buffer: ByteBuffer

    private static let trickleMilliseconds = 20
    private static let floodBytes = 64 << 10

    static func steps(for answer: Answer, _ behaviour: Behaviour = Behaviour(), _ fault: Fault? = nil) -> [Step] {
        var script = Script(answer)
        script.pause(behaviour.latencyMilliseconds)
        switch fault?.kind {
        case .hang?: return [.hold]
        case .reset?: script.end(.reset)
        case .huge?:
            script.head(answer, bytes: nil)
            // Of a stream this is text.
            let piece = answer.chunks[answer.chunks.count / 2]
            let block = String(repeating: piece, count: 1 + floodBytes / piece.utf8.count)
            script.end(.flood(Script.frame(block)))
        case .slow?:
            script.head(answer)
            let interval = behaviour.chunkMilliseconds
            script.end(.trickle(Script.body(answer), everyMilliseconds: interval > 0 ? interval : trickleMilliseconds))
        case .stall?: script.part(of: answer, behaviour, fault, then: .hold)
        case .cut?: script.part(of: answer, behaviour, fault, then: .close)
        case nil, .status?, .malformed?, .contentType?, .inBand?, .empty?:
            script.head(answer)
            script.pieces(answer.chunks[...], of: answer, behaviour)
            if answer.isStreamed { script.buffer.writeStaticString("0\r\n\r\n") }
            script.end(nil)
        }
        return script.steps
    }

    private init(_ answer: Answer) {
        let bytes = answer.chunks.reduce(256 + answer.headers.utf8.count) { $0 + $1.utf8.count + 8 }
        buffer = ByteBufferAllocator().buffer(capacity: bytes)
    }

    // MARK: parts

    private mutating func pause(_ milliseconds: Int) {
        guard milliseconds > 0 else { return }
        end(.pause(milliseconds: milliseconds))
    }

    private mutating func end(_ step: Step?) {
        if buffer.readableBytes > 0 { steps.append(.send(buffer)) }
        buffer = ByteBuffer()
        if let step { steps.append(step) }
    }

    private mutating func head(_ answer: Answer) {
        let bytes = answer.chunks.reduce(answer.preamble.utf8.count) { $0 + $1.utf8.count }
        head(answer, bytes: answer.isStreamed ? nil : bytes)
    }

    /// - Parameter bytes: nil for a body in chunks.
    private mutating func head(_ answer: Answer, bytes: Int?) {
        if answer.status == 200 {
            buffer.writeStaticString("HTTP/1.1 200 OK\r\ncontent-type: ")
        } else {
            let reason = HTTPResponseStatus(statusCode: answer.status).reasonPhrase
            buffer.writeString("HTTP/1.1 \(answer.status) \(reason)\r\ncontent-type: ")
        }
        buffer.writeString(answer.contentType)
        buffer.writeStaticString("\r\n")
        buffer.writeString(answer.headers)
        buffer.writeString(bytes.map { "content-length: \($0)\r\n\r\n" } ?? "transfer-encoding: chunked\r\n\r\n")
    }

    /// The body's pieces with their pauses.
    private mutating func pieces(_ chunks: ArraySlice<String>, of answer: Answer, _ behaviour: Behaviour) {
        write(answer.preamble, isChunk: answer.isStreamed)
        pause(behaviour.firstChunkMilliseconds)
        for (index, chunk) in chunks.enumerated() {
            if index > 0 { pause(behaviour.chunkMilliseconds) }
            write(chunk, isChunk: answer.isStreamed)
        }
    }

    private mutating func write(_ text: String, isChunk: Bool) {
        // An empty chunk would be the end of the body.
        guard !text.isEmpty else { return }
        if isChunk { buffer.writeString(String(text.utf8.count, radix: 16) + "\r\n") }
        buffer.writeString(text)
        if isChunk { buffer.writeStaticString("\r\n") }
    }

    /// The head and a part of the body that it announces.
    private mutating func part(of answer: Answer, _ behaviour: Behaviour, _ fault: Fault?, then step: Step) {
        head(answer)
        if answer.isStreamed {
            pieces(answer.chunks.prefix(fault?.afterChunks ?? 1), of: answer, behaviour)
        } else {
            let body = answer.chunks[0]
            pieces([String(body.prefix(body.count / 2))], of: answer, behaviour)
        }
        end(step)
    }

    private static func frame(_ text: String) -> ByteBuffer {
        ByteBuffer(string: String(text.utf8.count, radix: 16) + "\r\n" + text + "\r\n")
    }

    private static func body(_ answer: Answer) -> ByteBuffer {
        guard answer.isStreamed else { return ByteBuffer(string: answer.preamble + answer.chunks[0]) }
        var body = frame(answer.preamble + answer.chunks.joined())
        body.writeStaticString("0\r\n\r\n")
        return body
    }
}
