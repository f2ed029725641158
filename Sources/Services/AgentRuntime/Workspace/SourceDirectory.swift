import Glibc

/// A directory of a walk, from which a file can be opened again later.
///
/// Only the target stays open. Everything below it is opened one component at a time and never through a symbolic link.
final class SourceDirectory: Sendable {
    /// -1 below the target.
    private let descriptor: Int32
    private let parent: SourceDirectory?
    private let name: [CChar]

    /// What identifies a file and its version.
    struct Stamp: Sendable, Equatable {
        var inode: UInt
        var size: Int
        var modifiedSeconds: Int
        var modifiedNanoseconds: Int

        /// Nil for anything but a regular file.
        init?(_ file: borrowing OwnedDescriptor) {
            var status: stat = stat()
            guard fstat(file.number, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return nil }
            (inode, size) = (UInt(status.st_ino), Int(status.st_size))
            (modifiedSeconds, modifiedNanoseconds) = (status.st_mtim.tv_sec, status.st_mtim.tv_nsec)
        }
    }

    static let directoryFlags: Int32 = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC
    static let fileFlags: Int32 = O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC

    init(target: borrowing OwnedDescriptor) {
        descriptor = fcntl(target.number, F_DUPFD_CLOEXEC, 0)
        parent = nil
        name = []
    }

    init(_ name: [CChar], in parent: SourceDirectory) {
        descriptor = -1
        self.parent = parent
        self.name = name
    }

    deinit { if descriptor >= 0 { close(descriptor) } }

    /// The text of a file in this directory; nil where it is no longer the file that the walk saw.
    func text(of name: [CChar], stamp: Stamp) -> [UInt8]? {
        let number: Int32 = open(name, flags: Self.fileFlags)
        guard number >= 0 else { return nil }
        let file: OwnedDescriptor = OwnedDescriptor(number)
        guard Stamp(file) == stamp else { return nil }
        return file.read(limit: stamp.size).flatMap(TextContent.decode)
    }

    private func open(_ entry: [CChar], flags: Int32) -> Int32 {
        guard let parent else { return openat(descriptor, entry, flags) }
        let directory: Int32 = parent.open(name, flags: Self.directoryFlags)
        guard directory >= 0 else { return -1 }
        defer { close(directory) }
        return openat(directory, entry, flags)
    }
}
