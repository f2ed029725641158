import Glibc

/// A request body that is read from a file while it is sent. Reading blocks libcurl's thread, so a node does not use it.
public final class FileBody: Sendable, Hashable {
    public let bytes: Int
    private let descriptor: Int32
    private let progress: @Sendable (_ sent: Int, _ total: Int) -> Void

    /// Nil unless the path is a readable regular file.
    public init?(path: String, progress: @escaping @Sendable (_ sent: Int, _ total: Int) -> Void) {
        var status = stat()
        guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return nil }
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return nil }
        (self.descriptor, self.progress, bytes) = (descriptor, progress, Int(status.st_size))
    }

    deinit { close(descriptor) }

    /// Nil if the file cannot be read, or has become shorter.
    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int) -> Int? {
        guard offset < bytes else { return 0 }
        let count = pread(descriptor, buffer.baseAddress, min(buffer.count, bytes - offset), offset)
        guard count > 0 else { return nil }
        progress(offset + count, bytes)
        return count
    }

    public static func == (left: FileBody, right: FileBody) -> Bool { left === right }

    public func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}
