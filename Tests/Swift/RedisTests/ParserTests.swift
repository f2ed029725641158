import TestSupport
import Testing

@testable import Redis

@Suite("The RESP2 parser")
struct ParserTests {
    @Test("replies are the same however the stream is split")
    func splitting() throws {
        let stream = Array("+OK\r\n$4\r\na\r\n\0\r\n$-1\r\n:-12\r\n$0\r\n\r\n-ERR no\r\n".utf8)
        for size in 1...stream.count {
            let parser = ReplyParser(maximumReplyBytes: 100)
            let replies = try stride(from: 0, to: stream.count, by: size).flatMap { start in
                try stream[start...].prefix(size).withUnsafeBytes { try parser.parse($0) }
            }
            #expect(
                replies == [.status("OK"), .bulk([97, 13, 10, 0]), .null, .integer(-12), .bulk([]), .error("ERR no")])
        }
    }

    @Test("a reply may have exactly the maximum size")
    func limit() throws {
        func parse(_ count: Int) throws -> [Reply] {
            let stream = Array("$\(count)\r\n\(String(repeating: "x", count: count))\r\n".utf8)
            let parser = ReplyParser(maximumReplyBytes: 1000)
            return try stream.flatMap { byte in try [byte].withUnsafeBytes { try parser.parse($0) } }
        }
        #expect(try parse(1000).count == 1)
        #expect(throws: RedisError.invalidReply("larger than 1000 bytes")) { try parse(1001) }
    }

    @Test("random input gives replies or an error")
    func randomInput() {
        var random = SeededGenerator(seed: 1)
        let pieces = ["+", "-", ":", "$", "*", "\r\n", "\r\n", "\r", "1", "0", "-1", "2147483647", "99999999999", "x"]
        var (replies, errors) = (0, 0)
        for _ in 0..<20_000 {
            let stream = Array((0..<8).map { _ in random.element(of: pieces) }.joined().utf8)
            do {
                replies += try stream.withUnsafeBytes { try ReplyParser(maximumReplyBytes: 100).parse($0) }.count
            } catch {
                errors += 1
            }
        }
        #expect(replies > 100 && errors > 100)
    }
}
