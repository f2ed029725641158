import Glibc

/// Messages on a pipe: four bytes of length, the greatest first, then a `Packable` value. Blocks.
struct FrameReader {
    enum Next {
        case frame([UInt8])
        /// Nothing whole has come in time.
        case nothing
        /// The other end is gone, or speaks another language.
        case closed
    }

    /// The evidence of one tool, with room to spare.
    static let limitBytes = 64 << 20
    private static let headBytes = 4

    let descriptor: Int32
    private var buffer: [UInt8] = []
    private var chunk = [UInt8](repeating: 0, count: 64 << 10)

    init(_ descriptor: Int32) { self.descriptor = descriptor }

    /// - Parameter waitMilliseconds: -1 waits for ever.
    mutating func next(waitMilliseconds: Int32) -> Next {
        while true {
            if let length, length > Self.limitBytes { return .closed }
            if let length, buffer.count >= Self.headBytes + length {
                let frame = Array(buffer[Self.headBytes..<Self.headBytes + length])
                buffer.removeFirst(Self.headBytes + length)
                return .frame(frame)
            }
            if waitMilliseconds >= 0 {
                var waiting = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
                let ready = poll(&waiting, 1, waitMilliseconds)
                if ready == 0 || (ready < 0 && errno == EINTR) { return .nothing }
                guard ready > 0 else { return .closed }
            }
            let received = read(descriptor, &chunk, chunk.count)
            if received < 0, errno == EINTR { continue }
            guard received > 0 else { return .closed }
            buffer += chunk[..<received]
        }
    }

    private var length: Int? {
        guard buffer.count >= Self.headBytes else { return nil }
        return buffer[..<Self.headBytes].reduce(0) { $0 << 8 | Int($1) }
    }

    /// A message as it goes over the pipe.
    static func frame(_ message: some Packable) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: headBytes)
        message.pack(into: &bytes)
        let length = UInt32(clamping: bytes.count - headBytes)
        for place in 0..<headBytes { bytes[place] = UInt8(truncatingIfNeeded: length >> UInt32(24 - 8 * place)) }
        return bytes
    }

    /// - Returns: false where nobody reads any more.
    static func write(_ message: some Packable, to descriptor: Int32) -> Bool { write(frame(message), to: descriptor) }

    /// - Parameter frames: one or several, which the other end then reads at once.
    static func write(_ frames: [UInt8], to descriptor: Int32) -> Bool {
        var written = 0
        while written < frames.count {
            let count = frames.withUnsafeBytes {
                Glibc.write(descriptor, $0.baseAddress! + written, $0.count - written)
            }
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { return false }
            written += count
        }
        return true
    }
}
