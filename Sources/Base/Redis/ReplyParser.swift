import CHiredis

/// A RESP2 reply. None of the client's commands returns an array.
enum Reply: Sendable, Hashable {
    case bulk([UInt8])
    case status(String)
    case integer(Int64)
    case null
    case error(String)
}

/// Splits a byte stream into replies, with hiredis's reader. Unusable after an error.
final class ReplyParser {
    private let reader: UnsafeMutablePointer<redisReader>
    private let functions = UnsafeMutablePointer<redisReplyObjectFunctions>.allocate(capacity: 1)
    private let maximumReplyBytes: Int

    /// Room for a bulk string's length line and terminator.
    private static let framingBytes = 32

    init(maximumReplyBytes: Int) {
        self.maximumReplyBytes = maximumReplyBytes
        reader = redisReaderCreate()
        functions.initialize(to: reader.pointee.fn.pointee)
        // hiredis allocates an array from its announced length, so 13 bytes could claim 16 GB.
        functions.pointee.createArray = { _, _ in nil }
        reader.pointee.fn = functions
    }

    deinit {
        redisReaderFree(reader)
        functions.deallocate()
    }

    /// Returns the replies that these bytes complete.
    func parse(_ bytes: UnsafeRawBufferPointer) throws(RedisError) -> [Reply] {
        guard redisReaderFeed(reader, bytes.baseAddress?.assumingMemoryBound(to: CChar.self), bytes.count) == REDIS_OK
        else { throw failure }
        var replies: [Reply] = []
        while true {
            var object: UnsafeMutableRawPointer?
            guard redisReaderGetReply(reader, &object) == REDIS_OK else { throw failure }
            guard let object else { break }
            defer { freeReplyObject(object) }
            replies.append(try convert(object.assumingMemoryBound(to: redisReply.self).pointee))
        }
        guard reader.pointee.len - reader.pointee.pos <= maximumReplyBytes + Self.framingBytes else { throw tooLarge }
        return replies
    }

    private func convert(_ reply: redisReply) throws(RedisError) -> Reply {
        guard reply.len <= maximumReplyBytes else { throw tooLarge }
        let bytes = UnsafeRawBufferPointer(start: reply.str, count: reply.len)
        switch reply.type {
        case REDIS_REPLY_STRING: return .bulk(Array(bytes))
        case REDIS_REPLY_STATUS: return .status(String(decoding: bytes, as: UTF8.self))
        case REDIS_REPLY_ERROR: return .error(String(decoding: bytes, as: UTF8.self))
        case REDIS_REPLY_INTEGER: return .integer(reply.integer)
        case REDIS_REPLY_NIL: return .null
        default: throw .invalidReply("not a RESP2 type")
        }
    }

    private var tooLarge: RedisError { .invalidReply("larger than \(maximumReplyBytes) bytes") }

    private var failure: RedisError {
        .invalidReply(reader.pointee.err == REDIS_ERR_OOM ? "unexpected array" : "not the Redis protocol")
    }
}
