public import AnalysisKit
import Glibc

/// A file or folder that was opened, and found to lie inside a workspace root after that.
public struct OpenedPath: ~Copyable {
    public enum Kind { case file, folder }

    public let path: WorkspacePath
    public let descriptor: OwnedDescriptor
    public let kind: Kind
    /// The size of a file, in bytes.
    public let size: Int
}

extension Workspace {
    /// Opens what `target` names. Blocks: for tool threads.
    /// - Throws: what `resolve` throws; `unreadable` for what is neither a file nor a folder.
    public func open(_ target: String) throws(AgentError) -> OpenedPath {
        let path = try resolve(target)
        let number = Glibc.open(path.real, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)
        guard number >= 0 else { throw .unreadable(path: target, reason: SystemError.last) }
        let descriptor = OwnedDescriptor(number)
        // A folder on the way may have become a link since the path was resolved.
        guard let real = descriptor.realPath, root(of: real) != nil else { throw .outsideWorkspace(path: target) }
        var status = stat()
        guard fstat(number, &status) == 0 else { throw .unreadable(path: target, reason: SystemError.last) }
        let kind: OpenedPath.Kind
        switch status.st_mode & S_IFMT {
        case S_IFDIR: kind = .folder
        case S_IFREG: kind = .file
        default: throw .unreadable(path: target, reason: "not a regular file or directory")
        }
        return OpenedPath(path: path, descriptor: descriptor, kind: kind, size: Int(status.st_size))
    }

    /// The bytes of one file. Blocks: for tool threads.
    /// - Throws: what `open` throws; `unreadable` for a folder, and for a file longer than `limit` bytes.
    public func read(_ target: String, limit: Int) throws(AgentError) -> [UInt8] {
        let opened = try open(target)
        guard opened.kind == .file else { throw .unreadable(path: target, reason: "is a directory") }
        guard opened.size <= limit, let bytes = opened.descriptor.read(limit: opened.size) else {
            throw .unreadable(path: target, reason: "is longer than \(Grouped.count(limit)) bytes, or cannot be read")
        }
        return bytes
    }
}
