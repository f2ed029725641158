import Glibc

/// An open file descriptor that is closed exactly once.
public struct OwnedDescriptor: ~Copyable, Sendable {
    let number: Int32

    public init(_ number: Int32) { self.number = number }

    deinit { close(number) }

    /// Where the descriptor really leads, as the kernel sees it now.
    var realPath: String? {
        var buffer = [UInt8](repeating: 0, count: Int(PATH_MAX))
        let length = buffer.withUnsafeMutableBytes { bytes in
            bytes.withMemoryRebound(to: CChar.self) { characters in
                characters.baseAddress.map { readlink("/proc/self/fd/\(number)", $0, characters.count) } ?? -1
            }
        }
        guard length > 0, length < buffer.count else { return nil }
        return String(decoding: buffer[..<length], as: UTF8.self)
    }

    /// What can be read from here on, at most `limit` bytes; nil where the operating system refuses.
    public func read(limit: Int) -> [UInt8]? {
        var failed = false
        let bytes = [UInt8](unsafeUninitializedCapacity: limit) { buffer, count in
            while count < limit {
                let received = Glibc.read(number, buffer.baseAddress! + count, limit - count)
                if received < 0, errno == EINTR { continue }
                if received < 0 { failed = true }
                if received <= 0 { break }
                count += received
            }
        }
        return failed ? nil : bytes
    }
}
