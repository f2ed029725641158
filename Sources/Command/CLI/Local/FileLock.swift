import Glibc
import Node

/// An exclusive lock on a file, held until this object is released or the process exits.
///
/// A POSIX record lock, because another process can test for one without taking it.
final class FileLock: Sendable {
    let descriptor: Int32

    private init(descriptor: Int32) { self.descriptor = descriptor }

    deinit { close(descriptor) }

    /// Creates the file if needed. Nil if another process holds the lock.
    static func acquire(_ path: String) throws(FileError) -> FileLock? {
        let descriptor = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw .unwritable(path, String(cString: strerror(errno))) }
        let lock = FileLock(descriptor: descriptor)
        return lockf(descriptor, F_TLOCK, 0) == 0 ? lock : nil
    }

    /// Whether another process holds the lock.
    static func isHeld(_ path: String) -> Bool { holder(of: path) != nil }

    /// The other process that holds the lock. It is 0 for one in another PID namespace.
    static func holder(of path: String) -> pid_t? {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        var lock = flock()
        lock.l_type = Int16(F_WRLCK)
        return fcntl(descriptor, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK ? lock.l_pid : nil
    }
}
