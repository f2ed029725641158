import Glibc

extension Patch {
    /// Changes all files or none, and follows no symbolic link below `root`. Blocks.
    public func apply(in root: String) throws(PatchError) {
        var transaction = FileTransaction(root: root)
        do throws(PatchError) {
            for file in files { try transaction.stage(file) }
            try transaction.commit()
        } catch {
            transaction.rollBack()
            throw error
        }
    }
}

/// Writes each new version beside its file, and renames them once all are written.
private struct FileTransaction {
    private struct Staged {
        let path: String
        let draft: String
        /// A copy of the old version; nil for a new file.
        let backup: String?
    }

    private let root: String
    private var staged: [Staged] = []
    private var committed: [Staged] = []
    private var newDirectories: [String] = []

    init(root: String) {
        self.root = root
    }

    mutating func stage(_ file: FilePatch) throws(PatchError) {
        let directory = try makeDirectories(for: file.path)
        let path = "\(root)/\(file.path)"
        var status = stat()
        let exists = lstat(path, &status) == 0
        guard !exists || status.st_mode & S_IFMT == S_IFREG else {
            throw PatchError("\(file.path) is a link or not a regular file")
        }
        let original = exists ? try Self.read(path, size: status.st_size) : nil
        let content = try file.applied(to: original)
        let draft = "\(directory)/.amas-\(UInt64.random(in: 0 ... .max))"
        staged.append(Staged(path: path, draft: draft, backup: exists ? draft + ".old" : nil))
        try Self.write(content, to: draft, like: exists ? status : nil)
        if let original { try Self.write(original, to: draft + ".old", like: status) }
    }

    mutating func commit() throws(PatchError) {
        for file in staged {
            guard rename(file.draft, file.path) == 0 else { throw Self.failure(file.path) }
            committed.append(file)
        }
        for backup in staged.compactMap(\.backup) { unlink(backup) }
    }

    func rollBack() {
        for file in committed { _ = file.backup.map { rename($0, file.path) } ?? unlink(file.path) }
        for file in staged.dropFirst(committed.count) {
            unlink(file.draft)
            if let backup = file.backup { unlink(backup) }
        }
        for directory in newDirectories.reversed() { rmdir(directory) }
    }

    private mutating func makeDirectories(for path: String) throws(PatchError) -> String {
        var directory = root
        for name in PatchPath.components(path).dropLast() {
            directory += "/" + name
            var status = stat()
            if lstat(directory, &status) != 0 {
                guard mkdir(directory, 0o777) == 0 else { throw Self.failure(directory) }
                newDirectories.append(directory)
            } else if status.st_mode & S_IFMT != S_IFDIR {
                throw PatchError("\(path) is below a link or a file")
            }
        }
        return directory
    }

    private static func read(_ path: String, size: Int) throws(PatchError) -> [UInt8] {
        let file = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC)
        guard file >= 0 else { throw failure(path) }
        defer { close(file) }
        var bytes = [UInt8](repeating: 0, count: size)
        guard Glibc.read(file, &bytes, size) == size else { throw failure(path) }
        return bytes
    }

    private static func write(_ bytes: [UInt8], to path: String, like original: stat?) throws(PatchError) {
        let file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, original == nil ? 0o666 : 0o600)
        guard file >= 0 else { throw failure(path) }
        defer { close(file) }
        guard Glibc.write(file, bytes, bytes.count) == bytes.count, fsync(file) == 0 else { throw failure(path) }
        guard let original else { return }
        // Only root can keep another user as the owner.
        _ = fchown(file, original.st_uid, original.st_gid)
        guard fchmod(file, original.st_mode & 0o777) == 0 else { throw failure(path) }
    }

    private static func failure(_ path: String) -> PatchError {
        PatchError("\(path): \(String(cString: strerror(errno)))")
    }
}
