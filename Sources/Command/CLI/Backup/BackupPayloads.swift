import ClusterState
import Glibc
import Node

/// The payloads of a backup that has been verified. The backup is read again, so that they need not fit in memory.
final class BackupPayloads {
    private let input: InputParts
    /// A pipe can be read only once, so it is copied to a file without a name.
    private let spool: (descriptor: Int32, directory: String)?
    private var reader: BackupReader

    /// - Parameter dataDirectory: its volume takes the copy of a pipe. It need not exist, and is not created.
    init(_ path: String, dataDirectory: String, supporting version: UInt32) throws {
        reader = BackupReader(supporting: version)
        var status = stat()
        let isPipe = path == "-" || stat(path, &status) == 0 && status.st_mode & S_IFMT != S_IFREG
        guard isPipe else {
            input = InputParts(path)
            spool = nil
            return
        }
        let directory = Self.nearestDirectory(to: dataDirectory)
        let name = "\(directory)/.amas-restore-\(UInt64.random(in: .min ... .max))"
        let descriptor = open(name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw Self.writeError(in: directory) }
        input = InputParts(name)
        spool = (descriptor, directory)
        unlink(name)
    }

    deinit {
        if let spool { close(spool.descriptor) }
    }

    /// Receives the bytes of the first reading.
    func keepIfNeeded(_ part: ArraySlice<UInt8>) throws {
        guard let spool else { return }
        guard Terminal.write(Array(part), to: spool.descriptor) else { throw Self.writeError(in: spool.directory) }
    }

    /// Nil after the last.
    func next() throws -> [BroughtPayload]? {
        guard let part = try input.next() else { return nil }
        return try reader.append(part)
    }

    private static func nearestDirectory(to path: String) -> String {
        var directory = path
        while access(directory + "/", F_OK) != 0 {
            guard let slash = directory.lastIndex(of: "/") else { return "." }
            directory = String(directory[..<slash])
        }
        return directory
    }

    private static func writeError(in directory: String) -> FileError {
        let reason = String(cString: strerror(errno))
        return .unwritable("a temporary copy of the backup in \(directory)/", reason)
    }
}
