import NIOCore

/// Assembles the server's bytes into the response to one round trip. It does no I/O.
struct ResponseReader {
    private let limits: BoltLimits
    private var input = ByteBuffer()
    private var message = ByteBuffer()
    private var receivedBytes = 0
    private var records: [BoltRecord] = []
    private var results: [[BoltRecord]] = []

    init(limits: BoltLimits) { self.limits = limits }

    mutating func append(_ bytes: ByteBuffer) throws(BoltError) {
        receivedBytes += bytes.readableBytes
        guard receivedBytes <= limits.responseBytes else {
            throw .protocolViolation("the response exceeds \(limits.responseBytes) bytes")
        }
        input.discardReadBytes()
        input.writeImmutableBuffer(bytes)
    }

    /// The server's choice in the handshake; nil until it has arrived.
    mutating func version(offered: [BoltVersion]) throws(BoltError) -> BoltVersion? {
        guard let bytes = input.readBytes(length: 4) else { return nil }
        let version = BoltVersion(bytes[3], bytes[2])
        guard bytes[0] == 0, offered.contains(where: { ($0.lowest...$0).contains(version) }) else {
            throw .protocolViolation(
                bytes == Array("HTTP".utf8)
                    ? "the port serves HTTP, not Bolt" : "the server supports neither Bolt 4.4 nor 5.0 to 5.4")
        }
        return version
    }

    /// The records of each request; nil until all have succeeded.
    mutating func results(requests: Int) throws(BoltError) -> [[BoltRecord]]? {
        while results.count < requests {
            guard let value = try nextMessage() else { return nil }
            guard case .structure(let tag, let fields) = value else { throw Self.unexpected }
            switch (tag, fields.first) {
            case (0x71, .list(let record)?): records.append(record)
            case (0x70, .map?):
                results.append(records)
                records = []
            case (0x7F, .map(let failure)?):
                throw .server(code: failure["code"]?.stringValue ?? "", message: failure["message"]?.stringValue ?? "")
            default: throw Self.unexpected
            }
        }
        defer { (results, receivedBytes) = ([], 0) }
        return results
    }

    private static let unexpected = BoltError.protocolViolation("the server sent an unexpected message")

    private mutating func nextMessage() throws(BoltError) -> BoltValue? {
        while var chunk = input.readLengthPrefixedSlice(as: UInt16.self) {
            if chunk.readableBytes > 0 {
                message.writeBuffer(&chunk)
                guard message.readableBytes <= limits.messageBytes else {
                    throw .protocolViolation("a message exceeds \(limits.messageBytes) bytes")
                }
            } else if message.readableBytes > 0 {  // An empty message is a keep-alive.
                defer { message.clear() }
                let value = try message.readPackStream(depth: limits.depth)
                guard message.readableBytes == 0 else { throw Self.unexpected }
                return value
            }
        }
        return nil
    }
}
