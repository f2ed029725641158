import Raft

/// A request for a member's system clock, or the response. Both carry the sender's system clock.
public struct ClockProbe: Equatable, Sendable {
    /// Probes travel as ephemeral frames. No topic has the number 0, so earlier releases ignore them.
    private static let prefix: [UInt8] = [0] + Array("clock".utf8)
    private static let byteCount = prefix.count + 17

    public let isResponse: Bool
    /// The requester's monotonic time when it sent the request.
    public let requestedAt: UInt64
    public let wall: UInt64
}

extension ClockProbe {
    public func encoded() -> [UInt8] {
        var bytes = Self.prefix + [isResponse ? 1 : 0]
        bytes.appendLittleEndian(requestedAt)
        bytes.appendLittleEndian(wall)
        return bytes
    }

    /// Returns nil for any other frame.
    public init?(decoding bytes: [UInt8]) {
        guard bytes.count == Self.byteCount, bytes.starts(with: Self.prefix) else { return nil }
        let start = Self.prefix.count
        isResponse = bytes[start] == 1
        requestedAt = bytes[...].littleEndian(at: start + 1)
        wall = bytes[...].littleEndian(at: start + 9)
    }
}
