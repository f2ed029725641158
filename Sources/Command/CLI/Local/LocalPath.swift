import FoundationEssentials
import Glibc
import Node

/// Paths that the user types.
enum LocalPath {
    /// The absolute path without symbolic links.
    static func resolve(_ path: String) throws(CommandFailure) -> String {
        guard let resolved = realpath(path, nil) else {
            throw CommandFailure(code: .usage, message: "cannot open \(path): \(String(cString: strerror(errno)))")
        }
        defer { free(resolved) }
        return String(cString: resolved)
    }

    /// Whether a resolved path is the resolved directory or lies below it.
    static func isInside(_ directory: String, _ path: String) -> Bool {
        path == directory || directory == "/" || path.hasPrefix(directory + "/")
    }

    /// A resolved path itself if it is a directory, otherwise its parent.
    static func directory(of path: String) -> String {
        let type = (try? FileManager.default.attributesOfItem(atPath: path))?[.type] as? FileAttributeType
        return type == .typeDirectory ? path : URL(filePath: path).deletingLastPathComponent().path
    }
}
