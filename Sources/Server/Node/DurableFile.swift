public import Glibc

/// Files, such as keys and backups, that are there whole or not at all, and that nobody but those whom their mode
/// names can read at any moment.
public enum DurableFile {
    private static let maximumBytes = 1024 * 1024

    public static func makeDirectory(_ path: String) throws(FileError) {
        guard mkdir(path, 0o700) == 0 || errno == EEXIST else { throw .unwritable(path, message()) }
    }

    public static func read(_ path: String) throws(FileError) -> [UInt8] {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .unreadable(path, message()) }
        defer { close(descriptor) }
        var bytes: [UInt8] = []
        var part = [UInt8](repeating: 0, count: 16 * 1024)
        while true {
            let count = Glibc.read(descriptor, &part, part.count)
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { throw .unreadable(path, message()) }
            if count == 0 { return bytes }
            bytes += part[..<count]
            guard bytes.count <= maximumBytes else { throw .unreadable(path, "larger than \(maximumBytes) bytes") }
        }
    }

    /// The file and its name are on disk on return.
    public static func write(_ bytes: [UInt8], to path: String, mode: mode_t, force: Bool) throws(FileError) {
        let draft = try Draft(of: path, mode: mode, force: force)
        try draft.append(bytes)
        try draft.commit()
    }

    /// A file of any size while it is written, beside its target. Removed unless it is committed; where the file system
    /// has files without a name (NFS has none), even if the process is killed.
    public final class Draft {
        /// `O_TMPFILE`, which Swift does not import.
        private static let withoutName: CInt = 0o20_000_000 | O_DIRECTORY

        private let path: String
        private let temporary: String
        private let descriptor: CInt
        private let isNamed: Bool
        private let mode: mode_t
        private let force: Bool

        public init(of path: String, mode: mode_t, force: Bool) throws(FileError) {
            guard force || access(path, F_OK) != 0 else { throw .exists(path) }
            let temporary = "\(path).\(getpid()).new"
            unlink(temporary)
            var descriptor = open(directory(of: path), O_WRONLY | O_CLOEXEC | Self.withoutName, mode)
            isNamed = descriptor < 0
            if isNamed { descriptor = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, mode) }
            guard descriptor >= 0 else { throw .unwritable(path, message()) }
            self.path = path
            self.temporary = temporary
            self.descriptor = descriptor
            self.mode = mode
            self.force = force
        }

        deinit {
            close(descriptor)
            unlink(temporary)
        }

        public func append(_ bytes: [UInt8]) throws(FileError) { try writeAll(bytes, to: descriptor, path) }

        /// Syncs, then moves it to its target. Without `force` by a hard link, which fails if the target has appeared meanwhile.
        public func commit() throws(FileError) {
            // The process's umask may have taken bits away, never added any.
            guard fchmod(descriptor, mode) == 0, fsync(descriptor) == 0 else { throw .unwritable(path, message()) }
            guard
                isNamed || linkat(AT_FDCWD, "/proc/self/fd/\(descriptor)", AT_FDCWD, temporary, AT_SYMLINK_FOLLOW) == 0
            else { throw .unwritable(path, message()) }
            if force {
                guard rename(temporary, path) == 0 else { throw .unwritable(path, message()) }
            } else {
                guard link(temporary, path) == 0 else {
                    throw errno == EEXIST ? .exists(path) : .unwritable(path, message())
                }
            }
            try syncDirectory(of: path)
        }
    }

    private static func writeAll(_ bytes: [UInt8], to descriptor: CInt, _ path: String) throws(FileError) {
        var written = 0
        while written < bytes.count {
            let count = bytes.withUnsafeBytes { buffer in
                Glibc.write(descriptor, buffer.baseAddress?.advanced(by: written), buffer.count - written)
            }
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { throw .unwritable(path, message()) }
            written += count
        }
    }

    private static func directory(of path: String) -> String {
        path.lastIndex(of: "/").map { String(path[...$0]) } ?? "."
    }

    private static func syncDirectory(of path: String) throws(FileError) {
        let descriptor = open(directory(of: path), O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .unwritable(path, message()) }
        defer { close(descriptor) }
        guard fsync(descriptor) == 0 else { throw .unwritable(path, message()) }
    }

    private static func message() -> String { String(cString: strerror(errno)) }
}

/// What keeps a file from being read or written.
public enum FileError: Error, Equatable, CustomStringConvertible {
    /// The file is there, and `force` was not given.
    case exists(String)
    case unreadable(String, String)
    case unwritable(String, String)

    public var description: String {
        switch self {
        case .exists(let path): "\(path) already exists"
        case .unreadable(let path, let reason): "cannot read \(path): \(reason)"
        case .unwritable(let path, let reason): "cannot write \(path): \(reason)"
        }
    }
}
