public import AnalysisKit
import Glibc

/// Bytes that are read once, in order. Reading blocks: for tool threads.
public protocol ByteStream: AnyObject {
    /// Reads up to `count` bytes and returns their number, which is 0 only at the end.
    func read(into buffer: UnsafeMutablePointer<UInt8>, count: Int) throws(AgentError) -> Int
}

/// A seekable stream over a file or an array.
final class StoredBytes: ByteStream {
    private let descriptor: Int32?
    private let bytes: [UInt8]
    private let name: String
    let size: Int
    var position: Int = 0

    init(_ file: borrowing OpenedPath) throws(AgentError) {
        let copy = fcntl(file.descriptor.number, F_DUPFD_CLOEXEC, 0)
        guard copy >= 0 else { throw .unreadable(path: file.path.shown, reason: SystemError.last) }
        name = file.path.shown
        size = file.size
        bytes = []
        descriptor = copy
    }

    init(_ bytes: [UInt8]) {
        name = ""
        size = bytes.count
        self.bytes = bytes
        descriptor = nil
    }

    deinit { if let descriptor { close(descriptor) } }

    /// Stops at the size that the file had when it was opened, so that every pass over a growing log sees the same.
    func read(into buffer: UnsafeMutablePointer<UInt8>, count: Int) throws(AgentError) -> Int {
        let wanted = min(count, size - position)
        guard wanted > 0 else { return 0 }
        var received = wanted
        if let descriptor {
            repeat { received = pread(descriptor, buffer, wanted, position) } while received < 0 && errno == EINTR
            guard received >= 0 else { throw .unreadable(path: name, reason: SystemError.last) }
        } else {
            bytes.withUnsafeBufferPointer { buffer.update(from: $0.baseAddress! + position, count: wanted) }
        }
        position += received
        return received
    }
}
