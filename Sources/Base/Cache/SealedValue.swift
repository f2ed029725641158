import CLZ4
import Digests
import Telemetry

/// A value as Redis stores it: a checksum, the expiry time, the length, and the bytes as an LZ4 block.
///
/// The checksum covers the key, so a value that is damaged, or was written for another key or by another program, is
/// rejected. It is not a signature: a client that can write to Redis can forge it.
struct SealedValue: Equatable {
    var bytes: [UInt8]
    /// Lets a node that copies the value into its memory keep it no longer than Redis would.
    var expiry: WallTime

    private static let checksumBytes = 32
    private static let headerBytes = checksumBytes + 16

    init(_ bytes: [UInt8], expiry: WallTime) {
        self.bytes = bytes
        self.expiry = expiry
    }

    init?(stored: [UInt8], for key: CacheKey, largestBytes: Int) {
        guard stored.count > Self.headerBytes,
            Digest.sha256(key.digest + stored[Self.checksumBytes...])[...] == stored[..<Self.checksumBytes]
        else { return nil }
        func number(at offset: Int) -> Int64 { stored[offset..<offset + 8].reduce(0) { $0 << 8 | Int64($1) } }
        let length = Int(number(at: Self.checksumBytes + 8))
        guard (0...largestBytes).contains(length) else { return nil }
        var bytes = [UInt8](repeating: 0, count: length)
        let written = stored[Self.headerBytes...].withUnsafeBytes { block in
            LZ4_decompress_safe(
                block.baseAddress?.assumingMemoryBound(to: CChar.self), &bytes, Int32(block.count), Int32(length))
        }
        guard written == length else { return nil }
        self.init(bytes, expiry: WallTime(microsecondsSince1970: number(at: Self.checksumBytes)))
    }

    func stored(for key: CacheKey) -> [UInt8] {
        var block = [UInt8](repeating: 0, count: Int(LZ4_compressBound(Int32(bytes.count))))
        let capacity = Int32(block.count)
        let written = LZ4_compress_default(bytes, &block, Int32(bytes.count), capacity)
        let header = [expiry.microsecondsSince1970.bigEndian, Int64(bytes.count).bigEndian].withUnsafeBytes {
            Array($0)
        }
        let body = header + block.prefix(Int(written))
        return Digest.sha256(key.digest + body) + body
    }
}
