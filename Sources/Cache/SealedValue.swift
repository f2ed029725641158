import Telemetry

/// A value as Redis stores it: a checksum, the expiry time and the bytes.
///
/// The checksum covers the key, so a value that is damaged, or was written for another key or by another program, is
/// rejected. It is not a signature: a client that can write to Redis can forge it.
struct SealedValue: Equatable {
    var bytes: [UInt8]
    /// Lets a node that copies the value into its memory keep it no longer than Redis would.
    var expiry: WallTime

    private static let checksumBytes = 32
    private static let headerBytes = checksumBytes + 8

    init(_ bytes: [UInt8], expiry: WallTime) {
        self.bytes = bytes
        self.expiry = expiry
    }

    init?(stored: [UInt8], for key: CacheKey) {
        guard stored.count >= Self.headerBytes,
            sha256(key.digest + stored[Self.checksumBytes...])[...] == stored[..<Self.checksumBytes]
        else { return nil }
        let microseconds = stored[Self.checksumBytes..<Self.headerBytes].reduce(Int64(0)) { $0 << 8 | Int64($1) }
        self.init(Array(stored[Self.headerBytes...]), expiry: WallTime(microsecondsSince1970: microseconds))
    }

    func stored(for key: CacheKey) -> [UInt8] {
        let body = withUnsafeBytes(of: expiry.microsecondsSince1970.bigEndian) { Array($0) } + bytes
        return sha256(key.digest + body) + body
    }
}
