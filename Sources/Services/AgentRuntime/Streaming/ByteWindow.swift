public import AnalysisKit
import Glibc

/// A buffer that slides over a stream, so that parsers work on contiguous bytes in constant memory.
public final class ByteWindow: ByteStream {
    /// The longest line or record.
    public static let recordBytes: Int = 16 * 1024 * 1024
    private static let blockBytes: Int = 64 * 1024

    public let name: String
    /// Whether the stream has nothing beyond `bytes`.
    public private(set) var isAtEnd: Bool = false
    /// Bytes read from the stream so far.
    public private(set) var bytesRead: Int = 0

    private let source: any ByteStream
    private let limit: Int
    private let interrupt: Interrupt
    private var buffer: UnsafeMutablePointer<UInt8> = .allocate(capacity: blockBytes)
    private var capacity: Int = blockBytes
    private var start: Int = 0
    private var end: Int = 0
    private var failure: AgentError?

    /// - Parameter limit: reading more bytes than this fails.
    public init(_ source: any ByteStream, named name: String, limit: Int, interrupt: Interrupt) {
        self.source = source
        self.name = name
        self.limit = limit
        self.interrupt = interrupt
    }

    public convenience init(_ bytes: [UInt8], named name: String, interrupt: Interrupt) {
        self.init(StoredBytes(bytes), named: name, limit: .max, interrupt: interrupt)
    }

    deinit { buffer.deallocate() }

    /// What was read and not yet consumed. Valid until the next call that reads; parsers may modify it in place.
    public var bytes: UnsafeMutableBufferPointer<UInt8> {
        UnsafeMutableBufferPointer(start: buffer + start, count: end - start)
    }

    public func consume(_ count: Int) { start += count }

    /// Adds to `bytes`, or sets `isAtEnd`. The bytes before a damaged part are delivered before the error is thrown.
    public func refill() throws(AgentError) {
        try interrupt.check()
        if let failure { throw failure }
        try makeRoom()
        let before = end
        do throws(AgentError) {
            while end < capacity, !isAtEnd {
                let received = try source.read(into: buffer + end, count: capacity - end)
                let accepted = min(received, limit - bytesRead)
                isAtEnd = received == 0
                end += accepted
                bytesRead += accepted
                if accepted < received { throw .tooLarge(name, limit: limit) }
            }
        } catch {
            guard end > before else { throw error }
            failure = error
        }
    }

    /// A copy of the next `count` bytes, or of as many as can be read. They are not consumed.
    public func peek(_ count: Int) throws(AgentError) -> [UInt8] {
        while end - start < count, !isAtEnd, failure == nil { try refill() }
        return Array(UnsafeBufferPointer(start: buffer + start, count: min(count, end - start)))
    }

    public func read(into target: UnsafeMutablePointer<UInt8>, count: Int) throws(AgentError) -> Int {
        if start == end, !isAtEnd { try refill() }
        let copied = min(count, end - start)
        target.update(from: buffer + start, count: copied)
        start += copied
        return copied
    }

    /// The next line without its line ending; nil at the end. Valid until the next call that reads.
    public func nextLine() throws(AgentError) -> UnsafeBufferPointer<UInt8>? {
        while true {
            let (first, available) = (buffer + start, end - start)
            let newline = memchr(first, Int32(Ascii.newline), available)
            guard newline != nil || isAtEnd else {
                try refill()
                continue
            }
            guard available > 0 else { return nil }
            var length = newline.map { $0 - UnsafeMutableRawPointer(first) } ?? available
            start += min(length + 1, available)
            if length > 0, first[length - 1] == Ascii.carriageReturn { length -= 1 }
            return UnsafeBufferPointer(start: first, count: length)
        }
    }

    private func makeRoom() throws(AgentError) {
        let kept = end - start
        guard kept < Self.recordBytes else {
            throw .unreadable(path: name, reason: "has a line or record longer than \(Self.recordBytes >> 20) MiB")
        }
        if 2 * kept > capacity {
            capacity *= 2
            let larger = UnsafeMutablePointer<UInt8>.allocate(capacity: capacity)
            larger.update(from: buffer + start, count: kept)
            buffer.deallocate()
            buffer = larger
        } else {
            memmove(buffer, buffer + start, kept)
        }
        (start, end) = (0, kept)
    }
}

extension AgentError {
    /// A data or log file exceeds its size limit.
    public static func tooLarge(_ path: String, limit: Int) -> AgentError {
        .unreadable(path: path, reason: "is longer than the limit of \(Grouped.count(limit)) bytes for one data file")
    }
}
