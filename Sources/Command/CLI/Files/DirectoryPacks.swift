import CArchive
import Glibc
import Node

/// Unpacks the packs of an agent's directory (`design/directories.md`).
struct DirectoryPacks {
    private static let prefix = Array("files/".utf8)
    private static let deletions = Array("deleted".utf8)
    private static let blockBytes = 1 << 16
    /// An agent's worker has written the archives, so none of their paths may lead outside the target.
    private static let flags =
        ARCHIVE_EXTRACT_PERM | ARCHIVE_EXTRACT_TIME | ARCHIVE_EXTRACT_SECURE_SYMLINKS | ARCHIVE_EXTRACT_SECURE_NODOTDOT
        | ARCHIVE_EXTRACT_SECURE_NOABSOLUTEPATHS

    private let disk: OpaquePointer?
    /// The paths that a newer pack has written or deleted.
    private var decided: Set<[UInt8]> = []
    /// They are written last, because each new entry in a directory changes its time.
    private var directories: [(depth: Int, entry: OpaquePointer?)] = []
    private var count = 0

    /// It begins with the newest pack, so that it writes each path once and deletes nothing.
    /// - Parameter packs: their absolute paths, oldest first.
    /// - Returns: the number of files, directories and links.
    static func unpack(_ packs: [String], to target: String) throws(CommandFailure) -> Int {
        guard chdir(target) == 0 else { throw failure(String(cString: strerror(errno))) }
        var unpacker = DirectoryPacks(disk: archive_write_disk_new())
        defer { archive_write_free(unpacker.disk) }
        archive_write_disk_set_options(unpacker.disk, flags)
        defer { for directory in unpacker.directories { archive_entry_free(directory.entry) } }
        for pack in packs.reversed() { try unpacker.add(pack) }
        for directory in unpacker.directories.sorted(by: { $0.depth > $1.depth }) {
            try check(archive_write_header(unpacker.disk, directory.entry), unpacker.disk)
        }
        try check(archive_write_close(unpacker.disk), unpacker.disk)
        return unpacker.count
    }

    private mutating func add(_ pack: String) throws(CommandFailure) {
        let archive = archive_read_new()
        defer { archive_read_free(archive) }
        archive_read_support_filter_gzip(archive)
        archive_read_support_format_tar(archive)
        try Self.check(archive_read_open_filename(archive, pack, Self.blockBytes), archive)
        var deleted: [UInt8] = []
        var entry: OpaquePointer?
        while case let status = archive_read_next_header(archive, &entry), status != ARCHIVE_EOF {
            // In the C locale, libarchive warns of a name that is not ASCII, and then leaves its bytes as they are.
            try Self.check(status == ARCHIVE_WARN ? ARCHIVE_OK : status, archive)
            guard let name = archive_entry_pathname(entry) else { throw Self.failure("an entry has no name") }
            var path = UnsafeBufferPointer(start: name, count: strlen(name)).map { UInt8(bitPattern: $0) }
            if path.last == UInt8(ascii: "/") { path.removeLast() }
            if path == Self.deletions {
                try Self.read(archive) { deleted += $0 }
            } else if path.starts(with: Self.prefix), decided.insert(path).inserted {
                try write(entry, of: archive, to: Array(path.dropFirst(Self.prefix.count)))
            }
        }
        decided.formUnion(deleted.split(separator: 0).map(Array.init))
    }

    private mutating func write(_ entry: OpaquePointer?, of archive: OpaquePointer?, to path: [UInt8])
        throws(CommandFailure)
    {
        guard [S_IFREG, S_IFDIR, S_IFLNK].contains(archive_entry_filetype(entry)), archive_entry_hardlink(entry) == nil
        else { throw Self.failure("a pack has an entry that is no file, directory or symbolic link") }
        archive_entry_copy_pathname(entry, path.map { CChar(bitPattern: $0) } + [0])
        archive_entry_set_perm(entry, archive_entry_perm(entry) & 0o777)
        count += 1
        guard archive_entry_filetype(entry) != S_IFDIR else {
            directories.append((path.count { $0 == UInt8(ascii: "/") }, archive_entry_clone(entry)))
            return
        }
        try Self.check(archive_write_header(disk, entry), disk)
        try Self.read(archive) { [disk] bytes throws(CommandFailure) in
            let written = archive_write_data(disk, bytes, bytes.count)
            try Self.check(written == bytes.count ? ARCHIVE_OK : ARCHIVE_FATAL, disk)
        }
        try Self.check(archive_write_finish_entry(disk), disk)
    }

    private static func read(_ archive: OpaquePointer?, _ consume: ([UInt8]) throws(CommandFailure) -> Void)
        throws(CommandFailure)
    {
        var block = [UInt8](repeating: 0, count: blockBytes)
        while case let count = archive_read_data(archive, &block, blockBytes), count != 0 {
            try check(count > 0 ? ARCHIVE_OK : ARCHIVE_FATAL, archive)
            try consume(Array(block[..<count]))
        }
    }

    private static func check(_ status: Int32, _ archive: OpaquePointer?) throws(CommandFailure) {
        guard status != ARCHIVE_OK else { return }
        throw failure(archive_error_string(archive).map { String(cString: $0) } ?? "the pack is damaged")
    }

    private static func failure(_ reason: String) -> CommandFailure {
        CommandFailure(code: .failed, message: "cannot unpack the directory, so it is incomplete: \(reason)")
    }
}
